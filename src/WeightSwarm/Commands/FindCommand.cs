using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>find WHAT</c>: finds a model by name, commit, hash or file.</summary>
internal static class FindCommand
{
    // File lists may have to be fetched from other nodes.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(45);

    public static Command Create(CommandLine commandLine)
    {
        var query = new Argument<string>("WHAT")
        {
            Description =
                "A model's current or former name, commit, magnet link or old download URL; the name or SHA-256 of " +
                "one of its files; or the path of a local file to match by content",
        };
        var command = new Command("find", "Search the network for a model, revision or file, and show how to get it")
        {
            query,
        };
        return commandLine.Bind(command, parsed => parsed.GetRequiredValue(query), RunAsync);
    }

    private static async Task<ExitCode> RunAsync(string query, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var request = await CreateRequestAsync(query, session);
        var reply = await daemon.Client.FindAsync(request, daemon.Unary(_timeout));
        return session.Print(reply, text => ModelSearchReport.Write(text, reply));
    }

    private static async Task<FindRequest> CreateRequestAsync(string query, CliSession session)
    {
        // ORG/MODEL is treated as a name even if a folder with that path exists.
        if (Directory.Exists(query) && (query.StartsWith('.') || Path.IsPathRooted(query)))
            throw CliException.Usage(
                $"'{query}' is a folder: run `weightswarm adopt {ShellQuoting.Quote(query)}` to see whether the " +
                "network has it");
        if (!File.Exists(query)) return new FindRequest { Text = query };
        if (TorrentArgument.IsTorrent(query)
            && ThirdPartyTorrent.Parse(TorrentArgument.ToSource(query).Metainfo.Memory, out _) is { } torrent)
            return new FindRequest { Text = torrent.InfoHashes[^1] };
        var sha256 = await ProgressDisplay.ShowAsync(
            session.Terminal, report => CliFileHasher.ComputeAsync(query, report, session.Cancellation));
        return new FindRequest { Sha256 = sha256 };
    }
}
