using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using WeightSwarm.Cli;
using WeightSwarm.Cli.Daemon;
using WeightSwarm.Cli.Service;
using WeightSwarm.Cli.Usage;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Control.Names;

/// <summary>Every form of a name means the same to every command.</summary>
public sealed class CommandNameTests
{
    // Each test fails unless it has run all rows of its list.
    private static readonly string[] _reading = ["show", "why", "restore", "export", "health", "verify", "history"];
    private static readonly string[] _finding = ["find", "add", "adopt"];
    private static readonly string[] _changing =
        ["pin", "unpin", "unshare", "network set --model", "withdraw", "network offer"];
    private static readonly string[] _proposing = ["proposals show", "proposals refuse", "proposals accept"];
    private static readonly string[] _joining = ["network join --offer"];

    [Fact]
    [Trait("takes", "short")]
    public void EveryCommandThatTakesAModel_HasARow()
    {
        var terminal = new Terminal
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            OutIsTerminal = false,
            ErrorIsTerminal = false,
            Environment = _ => null,
            Clock = TimeProvider.System,
        };
        var root = new CommandLine(terminal, HostMachine.Current, DaemonHost.RunAsync).Root;
        List<string> found = [];
        foreach (var command in CommandHelpInfo.From(root).All)
        {
            var path = command.CommandPath.Trim();
            if (path == "find" || command.Arguments.Any(argument => argument.Name == "MODEL")) found.Add(path);
            found.AddRange(command.Options.Where(option => option.Value?.Name == "MODEL")
                .Select(option => $"{path} {option.Names[0]}"));
        }

        string[] rows = [.. _reading, .. _finding, .. _changing, .. _proposing, .. _joining];
        Assert.Equal(found.Order(StringComparer.Ordinal), rows.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task CommandsThatRead_ActOnTheCoveredEntries_OrNameThem()
    {
        await using var all = await NameCatalogue.StartAsync();
        var (matrix, node) = (new NameMatrix(all), all.Daemon);
        await all.Swarm.UntilAsync(
            async () => Label(all, await node.AskAsync("history"), "events") == all.Label(_ => true), "the history");

        foreach (var row in new[] { "show", "why", "restore --drill" })
            await matrix.CheckAsync(row, ExpectCommit, async name =>
                matrix.Read(await node.RunAsync([.. row.Split(' '), name]), json => ReadCommit(all, json)));
        await CheckRestoresAsync(all, matrix, "restore", node.RunAsync);
        await matrix.CheckAsync("export", ExpectFiles, async name =>
        {
            var folder = all.CreatePath();
            var result = await node.RunAsync("export", name, "--to", "hf-cache", folder);
            return matrix.Read(result, json => ReadExport(all, json, folder));
        });
        foreach (var row in new[] { "show", "why", "restore --drill", "export DIR --to lmstudio" })
            await matrix.CheckAsync($"{row} as text", form => form.Text == "lab/edited" ? "named" : null, async name =>
            {
                var words = row.Split(' ').Select(word => word == "DIR" ? all.CreatePath() : word).ToArray();
                var result = await CommandLineUnderTest.RunAsync(
                    ["--state", node.State, words[0], name, .. words[1..]]);
                matrix.Log(result.ToString());
                return $"{result.Succeeded()}".Contains(NameCatalogue.Q4, StringComparison.Ordinal) ? "named" : "";
            });

        Task CheckListAsync(string row, string key, Func<NameForm, string?> expect) => matrix.CheckAsync(
            row, expect, async name => matrix.Read(await node.RunAsync(row, name), json => Label(all, json, key)));
        await CheckListAsync("health", "models", form => form.Covers);
        await CheckListAsync("verify", "models", form => form.Covers);
        await CheckListAsync("history", "events", form => form.Matches);
        await CheckListAsync("find", "found", ExpectFound);
        await CheckImportsAsync(all, matrix);

        matrix.AssertCorrect([.. _reading, .. _finding]);
    }

    [Fact]
    public async Task DisksAndSites_ResolveLikeTheDaemon()
    {
        await using var all = await NameCatalogue.StartAsync();
        var (matrix, shelf, site) = (new NameMatrix(all), all.CreatePath(), all.CreatePath());
        await all.Daemon.AskAsync("restore", "--archive", "--all", shelf);
        await all.Daemon.AskAsync("publish", site);
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { WebRootPath = site });
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Logging.ClearProviders();
        await using var host = builder.Build();
        host.UseStaticFiles(new StaticFileOptions { ServeUnknownFileTypes = true });
        await host.StartAsync();
        var (url, seeder) = ($"{host.Urls.Single()}/", $"127.0.0.1:{all.Daemon.TorrentPort}");
        string[] noDaemon = ["--json", "--state", all.CreatePath()];

        await CheckRestoresAsync(all, matrix, "restore --from DISK", command =>
            CommandLineUnderTest.RunAsync([.. noDaemon, .. command, "--from", shelf]));
        await CheckRestoresAsync(all, matrix, "restore --from SITE", command =>
            RunResult.RunAsync(ProgramUnderTest.Path, [.. noDaemon, .. command, "--from", url, "--peer", seeder]));
        await matrix.CheckAsync("find --from SITE", ExpectFound, async name => matrix.Read(
            await CommandLineUnderTest.RunAsync([.. noDaemon, "find", name, "--from", url]),
            json => Label(all, json, "found")));

        matrix.AssertCorrect();
    }

    [Fact]
    public async Task CommandsThatChangeEntries_ChangeOnlyTheNamedOnes()
    {
        // With the real timers, a withdrawn model's files outlast the test.
        await using var all = await NameCatalogue.StartAsync(timings: "real");
        var (matrix, node) = (new NameMatrix(all), all.Daemon);

        // The outcome is the entries that `ls` shows as changed, so an error that changes something is wrong too.
        Task CheckAsync(string row, Func<JsonElement, bool> isChanged, string undo, params string[] options) =>
            matrix.CheckAsync(row, form => row is "pin" or "unpin" ? form.Covers : form.OnlyMatch, async name =>
            {
                var result = await node.RunAsync([.. row.Split(' '), name, .. options]);
                var error = matrix.Read(result, _ => "");
                await node.SettleAsync();
                var changed = (await node.AskAsync("ls")).GetProperty("models").EnumerateArray().Where(isChanged)
                    .ToList();
                if (row == "unshare" && result.ExitCode == 0) await node.AskAsync("accept", Get(result.Json, "rule"));
                foreach (var model in changed) await node.AskAsync([.. undo.Split(' '), Get(model, "info_hash_v2")]);
                await node.SettleAsync();
                return error + all.LabelModels(changed);
            });
        static bool IsPinned(JsonElement model) => model.TryGetProperty("pinned", out var flag) && flag.GetBoolean();

        await CheckAsync("pin", IsPinned, undo: "unpin");
        await node.AskAsync(["pin", .. all.Entries.Select(entry => entry.Id)]);
        await CheckAsync("unpin", model => !IsPinned(model), undo: "pin");
        // The last copy stays after `unshare`, but it loses its pin.
        await CheckAsync("unshare", model => !IsPinned(model), undo: "pin");
        await CheckAsync(
            "network set --model", model => Get(model, "target_copies") == "2", "network set --copies default --model",
            "--copies", "2");
        await CheckAsync("withdraw", model => Get(model, "state") != "active", undo: "network offer");
        foreach (var entry in all.Entries) await node.RunAsync("withdraw", entry.Id);
        await CheckAsync("network offer", model => Get(model, "state") == "active", undo: "withdraw");

        matrix.AssertCorrect(_changing);
    }

    [Fact]
    public async Task Join_OffersOnlyTheNamedEntry()
    {
        await using var all = await NameCatalogue.StartAsync(timings: "real");
        var (matrix, node) = (new NameMatrix(all), all.Daemon);
        var invite = await (await StartOtherNetworkAsync(all)).GetInviteAsync();

        await matrix.CheckAsync("network join --offer", form => form.OnlyMatch, async name =>
        {
            var result = await node.RunAsync("network", "join", invite, "--yes", "--offer", name);
            if (matrix.Read(result, _ => "") is { Length: > 0 } error) return error;
            var offers = await node.AskAsync("network", "offer");
            await node.AskAsync("network", "leave", "--yes");
            return Label(all, offers, "models", ("state", "offered"));
        });

        matrix.AssertCorrect(_joining);
    }

    [Fact]
    public async Task Proposals_AreDecidedOnlyForTheNamedEntry()
    {
        await using var all = await NameCatalogue.StartAsync();
        var (matrix, curator) = (new NameMatrix(all), await StartOtherNetworkAsync(all));
        await all.Daemon.AskAsync("network", "join", await curator.GetInviteAsync(), "--yes", "--offer-all");
        await all.Swarm.UntilAsync(
            async () => Label(all, await curator.AskAsync("proposals"), "proposals") == all.Label(_ => true),
            "all proposals");

        // No client has a substitute ID of a proposal, and nobody vouches for its former names.
        static string? Expect(NameForm form) => form.IsSubstitute ? null
            : form.Commit == NameForm.NoModel || form.Text.StartsWith(NameCatalogue.Former, StringComparison.Ordinal)
                ? "3:no-such-proposal" : form.OnlyMatch;
        async Task<string> AcceptAsync(string name)
        {
            var before = Label(all, await curator.AskAsync("ls"), "models", ("state", "active"));
            // A review of another proposal with the same name would block the acceptance.
            await curator.RunAsync("proposals", "show", name);
            var error = matrix.Read(await curator.RunAsync("proposals", "accept", name), _ => "");
            await curator.SettleAsync();
            var after = Label(all, await curator.AskAsync("ls"), "models", ("state", "active"));
            return error + string.Join(' ', after.Split(' ').Except(before.Split(' ')));
        }

        await matrix.CheckAsync("proposals show", form => form.IsPartial ? null : Expect(form), async name =>
            matrix.Read(await curator.RunAsync("proposals", "show", name), json => all.LabelModels([json])));
        // A refused proposal stays listed with the latest reason, and can be decided again.
        await matrix.CheckAsync("proposals refuse", Expect, async name =>
        {
            var error = matrix.Read(await curator.RunAsync("proposals", "refuse", name, "--reason", name), _ => "");
            await curator.SettleAsync();
            return error + Label(all, await curator.AskAsync("proposals"), "proposals", ("refusal", name));
        });
        // An acceptance cannot be undone, because peers take only one further proposal a minute. The forms that must
        // fail therefore come first, and then each entry is accepted under a different form.
        await matrix.CheckAsync(
            "proposals accept", form => Expect(form) is [_, ':', ..] error ? error : null, AcceptAsync);
        await matrix.CheckAsync("proposals accept", form => form.Accepts ? Expect(form) : null, AcceptAsync);

        matrix.AssertCorrect(_proposing);
    }

    private static async Task<DaemonProcess> StartOtherNetworkAsync(NameCatalogue all)
    {
        await all.Swarm.AddNodesAsync(1);
        await all.Swarm[1].AskAsync(
            "network", "create", "other", "--copies", "1", "--pace", "drill", "--domains", "node", "--slice", "1MiB");
        return all.Swarm[1];
    }

    private static async Task CheckRestoresAsync(
        NameCatalogue all, NameMatrix matrix, string row, Func<string[], Task<RunResult>> run)
    {
        await matrix.CheckAsync(row, ExpectFiles, async name =>
        {
            var folder = all.CreatePath();
            return matrix.Read(
                await run(["restore", name, folder]),
                json => LabelSeveral(all, folder) ?? ReadCommit(all, json, folder));
        });
        // One shelf serves all forms, so that each entry is downloaded only once.
        var shelf = all.CreatePath();
        await matrix.CheckAsync($"{row} --archive", form => form.Covers, async name =>
            matrix.Read(await run(["restore", name, shelf, "--archive"]), json =>
            {
                var labels = Label(all, json, "models");
                var stored = ListWeights(shelf).Select(ModelFolder.ComputeSha256);
                Assert.Empty(labels.Split(' ').SelectMany(label => all[label].Weights.Values).Except(stored));
                return labels;
            }));
    }

    /// <summary>Checks the commands that look a name up on a hub or in a cache, instead of in the catalogue.</summary>
    private static async Task CheckImportsAsync(NameCatalogue all, NameMatrix matrix)
    {
        var variables = new Dictionary<string, string>
        {
            ["HOME"] = all.CreatePath(),
            ["HF_HUB_CACHE"] = all.CreatePath(),
            ["HF_ENDPOINT"] = all.Hub.Url,
        };
        foreach (var source in new[] { all["gpt2"].Source, all["decoy"].Source })
            ToolStores.Hub(
                variables["HF_HUB_CACHE"], source.Name, source.Commit,
                source.Paths.Select(path => (path, source.Read(path))));
        await matrix.CheckAsync("adopt", form => form.IsInCache ? form.Commit : null, async name => matrix.Read(
            await CommandLineUnderTest.RunAsync(
                ["--state", all.Daemon.State, "--json", "adopt", name, "--scan"], variables.GetValueOrDefault),
            json => all.Label(entry =>
                json.GetProperty("models").EnumerateArray().Any(model => Get(model, "revision") == entry.Commit))));
        await matrix.CheckAsync("add", form => form.IsOnHub ? form.Commit : null, async name =>
            matrix.Read(await all.Daemon.RunAsync("add", name, "--hub", all.Hub.Url), json => all.LabelModels([json])));
    }

    // Either selection may stand for a split commit, if it names the other.
    private static string ExpectCommit(NameForm form) => !form.Covers.Contains(' ') ? form.Commit
        : string.Join('|', form.Commit.Split(' ').Select(
            label => $"{label} and {string.Join(' ', form.Covers.Split(' ').Where(other => other != label))}"));

    private static string ExpectFiles(NameForm form) => form.Covers.Contains(' ') ? form.Covers : form.Commit;

    // For an unknown name, `find` lists similar models instead.
    private static string? ExpectFound(NameForm form) => form.IsError ? null : form.Matches;

    /// <summary>Labels the exported commit or, if main has the weights of several entries, all of those.</summary>
    private static string ReadExport(NameCatalogue all, JsonElement reply, string folder)
    {
        var repository = Directory.GetDirectories(folder)[0];
        if (!File.Exists($"{repository}/refs/main")) return ReadCommit(all, reply, folder);
        var main = File.ReadAllText($"{repository}/refs/main");
        return LabelSeveral(all, $"{repository}/snapshots/{main}") ?? ReadCommit(all, reply, folder);
    }

    /// <summary>Labels the entries whose weights are in a folder; null unless there are several.</summary>
    private static string? LabelSeveral(NameCatalogue all, string folder)
    {
        var hashes = ListWeights(folder).Select(ModelFolder.ComputeSha256).ToList();
        var labels = all.Label(entry => entry.Weights.Values.Intersect(hashes).Any());
        return hashes.Count > 1 && labels.Contains(' ') ? labels : null;
    }

    /// <summary>Labels a reply's commit and the entries that it names, and checks any written files.</summary>
    private static string ReadCommit(NameCatalogue all, JsonElement reply, string? folder = null)
    {
        var model = reply.GetProperty("model");
        var commit = all.GetCommit(Get(model, "info_hash_v2"), Get(model, "revision"));
        if (folder is not null)
        {
            var hashes = ListWeights(folder).Select(ModelFolder.ComputeSha256).ToList();
            Assert.NotEmpty(hashes);
            Assert.Empty(hashes.Except(commit.Weights.Values));
            foreach (var card in Directory.GetFiles(folder, NameCatalogue.Card, SearchOption.AllDirectories))
                Assert.Equal(commit.Source.Read(NameCatalogue.Card), File.ReadAllBytes(card));
        }
        var others = all.Label(entry => Get(model, "also_covers").Contains(entry.Id, StringComparison.Ordinal));
        if (others.Length == 0) return commit.Label;
        foreach (var path in others.Split(' ').SelectMany(label => all[label].Weights.Keys))
            Assert.Contains(path, Get(model, "warnings"), StringComparison.Ordinal);
        return $"{commit.Label} and {others}";
    }

    private static string[] ListWeights(string folder) =>
        Directory.GetFiles(folder, "*.gguf", SearchOption.AllDirectories);

    private static string Label(
        NameCatalogue all, JsonElement reply, string list, (string Key, string Value)? filter = null) =>
        all.LabelModels(reply.GetProperty(list).EnumerateArray()
            .Where(item => filter is not { } wanted || Get(item, wanted.Key) == wanted.Value));

    private static string Get(JsonElement item, string key) =>
        item.TryGetProperty(key, out var value) ? value.ToString() : "";
}
