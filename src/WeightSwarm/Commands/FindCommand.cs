using Google.Protobuf.Collections;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>find WHAT</c>: finds a model by name, commit, hash or file.</summary>
internal static class FindCommand
{
    private const int Sha256Digits = 64, MaxAlsoMatching = 10;

    // File lists may have to be fetched from other nodes.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(45);

    private static CommandGuide Guide => new(
        "docs/use-models.md",
        [
            new("weightswarm find qwen3", "Search your network by part of a name"),
            new("weightswarm find Qwen/Qwen3-8B --anywhere", "Search all public networks"),
            new("weightswarm find ~/Downloads/old-model.gguf", "Find out which model a file belongs to"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var query = Syntax.Argument(
            "WHAT",
            "A model's current or former name, commit, magnet link or old download URL; the name or SHA-256 of " +
            "one of its files; or the PATH of a local file to match by content");
        var from = StandaloneSession.CreateOption();
        (from.Description, from.HelpName) = ("Search these published sites, without a daemon or invite", "URL");
        var anywhere = StandaloneSession.CreateAnywhereOption(
            "Search all public nodes for ORG/MODEL[@COMMIT], without a daemon or invite");
        var command = new GuidedCommand(
            "find", "Search the network for a model, revision or file, and show how to get it", Guide)
        {
            query, from, anywhere,
        };
        return commandLine.Bind(command, async (parsed, session) =>
        {
            var (what, urls) = (parsed.GetRequiredValue(query), parsed.GetValue(from) ?? []);
            if (parsed.GetValue(anywhere))
                return urls.Length == 0 ? await AnywhereSearch.FindAsync(what, session)
                    : throw CommandException.Usage("--anywhere cannot be used with --from");
            using var standalone = new StandaloneSession(session, urls);
            return await AnywhereSearch.OfferOnFailureAsync(
                what, standalone, session,
                () => urls.Length > 0 ? SearchSitesAsync(what, standalone, session) : RunAsync(what, session));
        });
    }

    private static async Task<ExitCode> SearchSitesAsync(string query, StandaloneSession standalone, CliSession session)
    {
        if (query.Length == 0) throw CommandException.Usage("give the name, hash or file to search for");
        var (sites, request) = (await standalone.OpenSitesAsync(), await CreateRequestAsync(query, session));
        var output = await standalone.RunAsync(_ => sites.FindAsync(request, session.Cancellation));
        output.Warnings.Add(standalone.Warnings);
        return session.Print(output, text =>
        {
            if (DescribeMatch(output.By) is { Length: > 0 } reason) text.Line(reason);
            foreach (var found in output.Found) PublishedSitesReport.WriteFound(text, found);
            WriteAlsoMatching(text, output.AlsoMatching);
            foreach (var line in PublishedSitesReport.Describe(output.Sites)) text.Line(line);
        });
    }

    private static async Task<ExitCode> RunAsync(string query, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var request = await CreateRequestAsync(query, session);
        var reply = await daemon.Client.FindAsync(request, daemon.Unary(_timeout));
        return session.Print(reply, text => WriteText(text, reply));
    }

    private static async Task<FindRequest> CreateRequestAsync(string query, CliSession session)
    {
        // ORG/MODEL is treated as a name even if a folder with that path exists.
        if (Directory.Exists(query) && (query.StartsWith('.') || Path.IsPathRooted(query)))
            throw CommandException.Usage(
                $"'{query}' is a folder: run `weightswarm adopt {ShellQuoting.Quote(query)}` to see whether the " +
                "network has it");
        if (!File.Exists(query)) return new FindRequest { Text = query };
        if (TorrentArgument.IsTorrent(query)
            && ThirdPartyTorrent.Parse(TorrentArgument.ToSource(query).Metainfo.Memory, out _) is { } torrent)
            return new FindRequest { Text = torrent.InfoHashes[^1] };
        var sha256 = await ProgressDisplay.ShowAsync(
            session.Terminal, report => HashFileAsync(query, report, session.Cancellation));
        return new FindRequest { Sha256 = sha256 };
    }

    /// <summary>
    /// Returns a file's SHA-256 in hex. If the file name is itself a hash, as in model caches, returns that without
    /// reading the file, because the result is only used as a search key. The daemon may be unable to read the
    /// file, so it is hashed in this process.
    /// </summary>
    private static async Task<string> HashFileAsync(
        string path, ProgressDisplay.ProgressCallback report, CancellationToken cancellation)
    {
        var real = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
        if (GetHashFromName(real) is { } known) return known;
        using var file = FileHasher.Open(path);
        var (phase, bytes) = ($"reading {Path.GetFileName(path)}", RandomAccess.GetLength(file));
        void Report(ReadOnlySpan<byte> block, long offset) =>
            report(phase, (ulong)(offset + block.Length), (ulong)bytes);
        return (await Task.Run(() => FileHasher.Compute(file, bytes, Report, cancellation), cancellation)).ToString();
    }

    private static string? GetHashFromName(string path)
    {
        var name = Path.GetFileName(path);
        var digits = name.StartsWith("sha256-", StringComparison.Ordinal) ? name["sha256-".Length..] : name;
        return digits.Length == Sha256Digits && digits.All(char.IsAsciiHexDigitLower) ? digits : null;
    }

    private static void WriteText(TextOutput text, FindReply reply)
    {
        if (DescribeMatch(reply.By) is { Length: > 0 } reason) text.Line(reason);
        foreach (var found in reply.Found)
        {
            var model = found.Model;
            text.Line(
                $"{model.GetLabel(DisplayFormatter.Abbreviate(model.Revision))}, " +
                $"{ByteSize.FormatCompact(model.Bytes)}: " +
                FormatState(found) + (found.Superseded ? "; superseded by another entry of this commit" : ""));
            foreach (var warning in model.Warnings) text.Line($"  Warning: {warning}.");
            foreach (var file in found.Files)
                text.Line($"  contains {file.Path}, {ByteSize.FormatCompact(file.Bytes)}");
            if (found.Copies > 0) text.Line($"  {FormatRestoreCommand(found)}");
        }
        WriteAlsoMatching(text, reply.AlsoMatching);
        if (reply.Unread > 0)
            text.Line(
                $"Not searched: {Plural.Format(reply.Unread, "model")} with no file list available from any node");
    }

    private static void WriteAlsoMatching(TextOutput text, RepeatedField<string> names)
    {
        if (names.Count == 0) return;
        var shown = text.GetShownCount(names.Count, MaxAlsoMatching);
        text.Line($"Also matching: {SentenceFormatter.JoinFirst(names, shown)}"
            + (shown < names.Count ? " (use --wide to list all)" : ""));
    }

    private static string DescribeMatch(string by) => by switch
    {
        "other-revision" => "This revision is not in the network, but another one is:",
        "source" => "The network has this model under another name:",
        "relative" => "This model is not in the network, but these derive from it or need it:",
        _ => "",
    };

    private static string FormatState(FoundInfo found) =>
        found.Copies == 0 ? "no complete copy is left"
        : $"{(found.Copies == 1 ? "1 copy" : $"{found.Copies} copies")}, {found.Online} online now"
            + (found.Model.GetState() == ModelState.Withdrawn ? "; withdrawn, so restore it while copies remain" : "");

    private static string FormatRestoreCommand(FoundInfo found)
    {
        var name = found.Superseded ? DisplayFormatter.Abbreviate(found.Model.InfoHashV2)
            : ShellQuoting.Quote(found.Model.GetLabel(DisplayFormatter.Abbreviate(found.Model.Revision)));
        var files = FilePatterns.FormatOptions(found.Files.Select(file => file.Path));
        return $"weightswarm restore {name} DIR{files}";
    }
}
