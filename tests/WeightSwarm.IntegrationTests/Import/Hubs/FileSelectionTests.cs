using System.Text.RegularExpressions;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Which files <c>add</c> publishes, under which name, and what it says beforehand.</summary>
public sealed class FileSelectionTests
{
    [Fact]
    public async Task Hub_ReportsDuplicatesAndGaps_AndSelectsWhatAFileNeeds()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var folder = swarm.At("hub");
        foreach (var path in new[] { "model-a.safetensors", "model-b.safetensors", "original/m.safetensors" })
            GeneratedRepository.WriteWeights(folder, path, new Random(1));
        GeneratedRepository.Write(
            folder, "model.safetensors.index.json",
            """{"weight_map": {"a": "model-a.safetensors", "b": "model-b.safetensors"}}""");
        // A graph whose only tensor has the external location "t".
        GeneratedRepository.Write(folder, "g/m.onnx", ":\u0011*\u000fj\r\n\blocation\u0012\u0001t");
        GeneratedRepository.Write(folder, "g/t", "data");
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/m", folder));
        await swarm.DonateAsync(0, "100MB");
        string[] add = ["add", "org/m", "--hub", hub.Url];

        Assert.Matches(@"\(33 %\).*--exclude 'original/\*\*'", await PreviewAsync(swarm, add));
        foreach (var command in new[] { add, ["add", folder, "--name", "org/m"] })
            Assert.Matches("missing: 'model-b", await PreviewAsync(swarm, [.. command, "--exclude", "*-b.*"]));
        Assert.Matches("matches no files", await PreviewAsync(swarm, [.. add, "--exclude", "typo"]));
        (await swarm[0].RunAsync([.. add, "--exclude", "*"])).Failed(2, "empty", "--exclude");

        const string Shards = "model-a.safetensors model-b.safetensors model.safetensors.index.json";
        Assert.Equal(Shards, await AddAsync(swarm, "add", $"{hub.Url}/org/m/blob/main/model-b.safetensors"));
        Assert.Equal("g/m.onnx g/t", await AddAsync(swarm, "add", $"{hub.Url}/org/m/blob/main/g/m.onnx"));
        Assert.Equal($"g/m.onnx g/t {Shards}", await AddAsync(swarm, [.. add, "--exclude", "original/**"]));
    }

    [Fact]
    public async Task Patterns_SelectInSubfolders_AndEachMustMatch_FromEverySource()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var folder = swarm.At("hub");
        GeneratedRepository.WriteWeights(folder, "vae/model.safetensors", new Random(1));
        GeneratedRepository.Write(folder, "model_index.json", "{}");
        GeneratedRepository.Write(folder, "vae/config.json", "{}");
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/m", folder));
        await swarm.DonateAsync(0, "100MB");
        await swarm[0].AskAsync("add", "org/m", "--hub", hub.Url);
        await swarm[0].SettleAsync();

        string[][] sources = [["restore"], ["restore", "--from", swarm.GetDonation(0)], ["export", "--to", "hf-cache"]];
        foreach (var (index, source) in sources.Index())
        {
            var target = swarm.At($"out{index}");
            string[] command = [source[0], "org/m", target, .. source[1..], "--files", "*.json", "--files"];
            (await swarm[0].RunAsync([.. command, "*.bin"])).Failed(3, "no-such-file", "'*.bin'");
            await swarm[0].AskAsync([.. command, "*.safetensors"]);
            foreach (var name in (string[])["model.safetensors", "model_index.json", "config.json"])
                Assert.Single(Directory.GetFiles(target, name, SearchOption.AllDirectories));
        }
    }

    [Fact]
    public async Task Hub_CommitWithoutWeights_IsRejected_UnlessOtherModelsCanUseIt()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        GeneratedRepository.Write(swarm.At("empty"), "measurement.json", "{}");
        GeneratedRepository.Write(swarm.At("words"), "tokenizer.json", "{}");
        await using var hub = await HubUnderTest.StartAsync(
            new HubRepository("org/empty", swarm.At("empty")), new HubRepository("org/words", swarm.At("words")));
        await swarm.DonateAsync(0, "100MB");

        (await swarm[0].RunAsync("add", "org/empty", "--hub", hub.Url)).Failed(2, "no-weights", "--force");

        Assert.Equal("measurement.json", await AddAsync(swarm, "add", "org/empty", "--hub", hub.Url, "--force"));
        Assert.Equal("tokenizer.json", await AddAsync(swarm, "add", "org/words", "--hub", hub.Url));

        hub.Branches["4_0bpw"] = GeneratedRepository.Create("org/words", swarm.At("branch"), new Random(1));
        (await swarm[0].RunAsync("add", "org/words", "--hub", hub.Url)).Failed(2, "no-weights", "add org/words@4_0bpw");
    }

    [Fact]
    public async Task Quantisation_MeansTheSame_ForAMember_OnASite_AndOnAShelfCopy()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        foreach (var (seed, tag) in "Q2_K Q4_K_M Q8_0".Split(' ').Index())
            ModelFolder.Write(swarm.At("hub"), $"m-{tag}.gguf", 100_000, seed);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/m", swarm.At("hub")));
        await swarm.DonateAsync(0, "100MB");
        await swarm[0].AskAsync("add", "org/m:Q4_K_M", "--hub", hub.Url, "--force");
        await swarm[0].AskAsync("add", "org/m:Q8_0", "--hub", hub.Url, "--force");
        await swarm[0].AskAsync("restore", "--archive", "--all", swarm.At("shelf"));
        await using var site = await MirroredSite.StartAsync();
        site.Publish(swarm);

        string[][] sources = [[], ["--from", site.Url], ["--from", swarm.At("shelf")]];
        foreach (var (index, from) in sources.Index())
        {
            var (tagged, matched) = (swarm.At($"tagged{index}"), swarm.At($"matched{index}"));
            await swarm[0].AskAsync(["restore", "org/m:Q4_K_M", tagged, .. from]);
            await swarm[0].AskAsync(["restore", "org/m", matched, "--files", "*Q8_0*", .. from]);

            Assert.Equal(["m-Q4_K_M.gguf"], Directory.GetFiles(tagged).Select(Path.GetFileName));
            Assert.Equal(["m-Q8_0.gguf"], Directory.GetFiles(matched).Select(Path.GetFileName));
            (await swarm[0].RunAsync(["restore", "org/m:Q2_K", tagged, .. from])).Failed(3, "no-such-file");

            var both = await swarm[0].AskAsync(["restore", "org/m", tagged, .. from]);
            Assert.Equal(["m-Q4_K_M.gguf", "m-Q8_0.gguf"], Directory.GetFiles(tagged).Select(Path.GetFileName).Order());
            Assert.Equal(2, both.GetProperty("files").GetInt32());
            File.Delete(Path.Combine(tagged, index == 0 ? "m-Q4_K_M.gguf" : "m-Q8_0.gguf"));
            Assert.Equal(
                (int)ExitCode.VerificationFailed,
                (await swarm[0].RunAsync(["restore", "org/m", tagged, "--verify", .. from])).ExitCode);
        }
    }

    [Fact]
    public async Task Quantisations_AreToldApart_AndRemovedOneByOne()
    {
        const string Kept = "org/m:Q4_K_M", Removed = "org/m:Q8_0";
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        foreach (var (seed, tag) in "Q4_K_M Q8_0".Split(' ').Index())
            ModelFolder.Write(swarm.At("hub"), $"m-{tag}.gguf", 100_000, seed);
        await using var hub = await HubUnderTest.StartAsync(new HubRepository("org/m", swarm.At("hub")));
        await swarm.DonateAsync(0, "100MB");
        foreach (var name in new[] { Kept, Removed }) await swarm[0].AskAsync("add", name, "--hub", hub.Url, "--force");
        using var browser = new HttpClient { BaseAddress = new($"http://127.0.0.1:{swarm[0].HttpPort}") };

        foreach (var command in new[] { "ls", "health", "history" })
            await swarm.UntilAsync(async () => await ListLabelsAsync(command) == $"{Kept} {Removed}", command);
        Assert.Equal(Removed, await ListLabelsAsync("find", "Q8_0"));
        Assert.Equal(Removed, await ListLabelsAsync("history", "Q8_0"));
        var found = await browser.GetStringAsync("/models?q=Q8_0");
        Assert.Contains("m:Q8_0", found, StringComparison.Ordinal);
        Assert.DoesNotContain("Q4_K_M", found, StringComparison.Ordinal);

        var removal = await swarm[0].AskAsync("unshare", Removed, "--now", "--yes");

        var kept = (await swarm[0].AskAsync("pin", Kept)).GetProperty("models")[0].GetProperty("info_hash_v2");
        Assert.DoesNotContain("Allow it", await browser.GetStringAsync($"/models/{kept}"), StringComparison.Ordinal);
        Assert.Equal(Removed, await ListLabelsAsync("declined"));
        Assert.Contains("declines", (await swarm[0].RunAsync("pin", Removed)).Error, StringComparison.Ordinal);
        (await swarm[0].RunAsync("decline", "--name", Kept)).Failed(2, "bad-name", "unshare");
        await swarm[0].AskAsync("accept", removal.GetProperty("rule").ToString());
        await swarm[0].AskAsync("pin", Removed);

        async Task<string> ListLabelsAsync(params string[] command)
        {
            var text = (await CommandLineUnderTest.RunAsync(["--state", swarm[0].State, .. command])).Output;
            return string.Join(' ', new[] { Kept, Removed }.Where(name => Regex.IsMatch(
                text, name.Replace(":", "(@[0-9a-f]+)?:", StringComparison.Ordinal))));
        }
    }

    [Fact]
    public async Task NameOfAParentFolder_IsPublishedOnlyIfConfirmed()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var repository = GeneratedRepository.Create("org/m", swarm.At("hub"), new Random(1));
        await using var hub = await HubUnderTest.StartAsync(repository);
        var wrong = GeneratedRepository.WaitUntilClosed(repository.ToLocalFolder(swarm.At("voices", "m")));
        var right = GeneratedRepository.WaitUntilClosed(repository.ToLocalFolder(swarm.At("org", "m")));

        (await RunAsync("add", wrong)).Failed(2, "no-name", $"--name voices/m --revision {repository.Commit}");
        Assert.Equal(2, (await RunAsync("adopt", wrong)).ExitCode);
        Assert.Empty(await swarm[0].ListAsync("revision"));
        (await RunAsync("add", right)).Succeeded();
        // Joining a catalogued model needs no name.
        (await RunAsync("add", wrong)).Succeeded();

        Assert.Equal([$"org/m {repository.Commit}"], await swarm[0].ListAsync("revision"));

        Task<RunResult> RunAsync(string command, string path) => CommandLineUnderTest.RunAsync(
            ["--state", swarm[0].State, "--json", command, path, "--yes"], v => v == "HF_ENDPOINT" ? hub.Url : null);
    }

    [Theory]
    [InlineData("edited")]
    [InlineData("staged")]
    [InlineData("committed")]
    [InlineData("private server")]
    public async Task Clone_NeverPublishesItsOwnersSecret(string how)
    {
        await using var swarm = new Swarm();
        GeneratedRepository.WriteWeights(swarm.At("hub"), "m.safetensors", new Random(1));
        GeneratedRepository.Write(swarm.At("hub"), ".env", "PASSWORD=");
        var clone = new HubRepository("org/m", swarm.At("hub")).ToClone(swarm.At("clone"));
        var request = new AddModelRequest(clone, new AddOptions());
        Assert.Equal(2, AddModelPlan.Create(request, default).Scan.Files.Length);

        if (how == "private server") HubGit.Run(["-C", clone, "remote", "set-url", "origin", "git@example.org:org/m"]);
        else GeneratedRepository.Write(clone, ".env", "PASSWORD=mine");
        if (how is "staged" or "committed") HubGit.Run(["-C", clone, "add", ".env"]);
        if (how == "committed")
            HubGit.Run(["-C", clone, "-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-qm", "env"]);

        var plan = AddModelPlan.Create(request, default);
        Assert.Equal("m.safetensors", Assert.Single(plan.Scan.Files).Path);
        Assert.NotEqual(ModelFileSetCompleteness.Commit, plan.Extent);
    }

    [Theory]
    [InlineData("# Card", false, true)]
    [InlineData("# Mine", false, false)]
    [InlineData("# Card", true, false)]
    public void CopiedClone_KeepsItsCommit_UnlessEditedOrForced(string card, bool force, bool isCommit)
    {
        using var work = new WorkFolder();
        GeneratedRepository.WriteWeights(work.At("hub"), "m.safetensors", new Random(1));
        GeneratedRepository.Write(work.At("hub"), "README.md", "# Card");
        var repository = new HubRepository("org/m", work.At("hub"));
        var clone = repository.ToClone(work.At("clone"));
        GeneratedRepository.Write(clone, "README.md", card);
        foreach (var file in Directory.GetFiles(clone)) File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch.AddYears(50));

        var plan = AddModelPlan.Create(new AddModelRequest(clone, new AddOptions { Force = force }), default);

        Assert.Equal(isCommit ? repository.Commit : "", plan.Revision);
        Assert.Contains(plan.Scan.Files.Single(file => file.Path == "m.safetensors").Checksums, one => !one.IsAdvisory);
    }

    [Fact]
    public async Task FailedChecksum_IsRejectedEachTime_AndMarkedAsBrokenIfForced()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        GeneratedRepository.WriteWeights(swarm.At("m"), "m.safetensors", new Random(1));
        GeneratedRepository.Write(swarm.At("m"), "checklist.chk", $"{new string('0', 32)}  m.safetensors\n");
        string[] add = ["add", GeneratedRepository.WaitUntilClosed(swarm.At("m")), "--name", "o/m", "--licence", "MIT"];

        // The second attempt finds the hashes that the first one saved.
        for (var attempt = 0; attempt < 2; attempt++)
            (await swarm[0].RunAsync(add)).Failed(6, "checksum-mismatch", "checklist.chk");

        var added = await swarm[0].AskAsync([.. add, "--force"]);
        Assert.Equal(1, added.GetProperty("facts").GetProperty("broken_files").GetInt32());
    }

    private static async Task<string> PreviewAsync(Swarm swarm, string[] command)
    {
        var preview = await swarm[0].AskAsync([.. command, "--dry-run"]);
        return string.Join('\n', preview.GetProperty("models")[0].GetProperty("notes").EnumerateArray());
    }

    private static async Task<string> AddAsync(Swarm swarm, params string[] command)
    {
        var id = (await swarm[0].AskAsync(command)).GetProperty("model").GetProperty("info_hash_v2").GetString()!;
        var files = (await swarm[0].AskAsync("show", id)).GetProperty("files");
        return string.Join(' ', files.EnumerateArray().Select(file => file.GetProperty("path")));
    }
}
