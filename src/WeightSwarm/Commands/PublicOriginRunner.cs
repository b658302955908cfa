using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>add ORG/MODEL@COMMIT --origin URL</c>: states that a catalogued commit was public.</summary>
internal static class PublicOriginRunner
{
    public static bool Applies(AddCommand.Options options) => options.Models.Length > 0
        && !options.Models.Any(TorrentArgument.IsTorrent) && PublicOrigin.Parse(options.Request.Origin) is not null;

    public static async Task<ExitCode> RunAsync(AddCommand.Options options, CliSession session)
    {
        var plain = new AddRequest { Path = options.Request.Path, Origin = options.Request.Origin };
        if (options.DryRun || options.WithNeeded || options.Files.Length > 0 || !plain.Equals(options.Request))
            throw CommandException.Usage(
                "with a name, --origin only states that a catalogued commit was public: remove the other options");
        using var daemon = await session.ConnectAsync();
        List<AddResult> results = [];
        foreach (var model in options.Models)
        {
            var request = new AddRequest(plain) { Path = model };
            results.Add(await AddCommand.FollowAsync(session, () => daemon.Client.Add(request, daemon.Streaming())));
        }
        return AddedModelsReport.Print(session, results);
    }
}
