using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>Creates the errors for a restore that cannot get some pieces.</summary>
public sealed class IncompleteRestoreExplainer(
    NodeStore store, DonationLedger ledger, SwarmHandle swarm, OriginRegistry origins)
{
    private const int MaxListedFiles = 5, MaxListedSlices = 20;

    /// <summary>Explains that the network does not know the model, and that this node lacks some pieces.</summary>
    internal CommandException ExplainLocalOnly(ModelContent content, IEnumerable<int> missing)
    {
        var files = missing.Select(content.Metainfo.GetFileIndex).Distinct().Select(i => content.Metainfo.Files[i]);
        var names = SentenceFormatter.JoinFirst([.. files.Select(file => file.Path)], MaxListedFiles);
        var away = store.Models.ListFolders(content.Entry.ModelId).Select(m => m.Donation).OfType<Guid>()
            .Select(ledger.GetStatus)
            .FirstOrDefault(status => status?.State == DonationState.Away);
        return new CommandException(
            ErrorCode.Incomplete,
            $"{content.Entry.Model} is not in the catalogue, so only this node's files are used, and these are " +
            $"incomplete, damaged or unreadable: {names}. " + (away is not null
                ? $"The donated folder {away.Donation.Path} is unavailable: reconnect its disk and try again"
                : "Restore the other files with --files, or combine the disks of several nodes with --from"));
    }

    /// <summary>Explains why no data arrives. <paramref name="staging"/> is null if nothing is kept.</summary>
    internal async Task<CommandException> ExplainStallAsync(
        ModelContent content, FetchStatus status, bool isOwnCopyDamaged, string? staging,
        CancellationToken cancellation)
    {
        var entry = content.Entry;
        var snapshot = await swarm.GetSourceSnapshotAsync(entry.ModelId, cancellation);
        var missing = ModelSourceFinder.GetSlicesWithoutSource(snapshot, entry.ModelId);
        var reason = missing.IsEmpty
            ? $"every part is on a node that is online, but {DescribeStall(status, isOwnCopyDamaged)}"
            : $"no node that has part {string.Join(", ", missing.Slices.Take(MaxListedSlices))} is online " +
                $"(see `weightswarm why {ShellQuoting.Quote(entry.Model)}`)";
        if (!missing.IsEmpty && (await swarm.GetViewAsync(cancellation))?.Find(entry.ModelId) is null)
            reason = "the node that proposed it is offline";
        if (origins.Describe(entry) is { Length: > 0 } origin) reason += $"; the origin {entry.Origin} is {origin}";
        if (staging is not null)
            reason += $". The partial download is kept in {staging}; run the same command again to resume";
        return new CommandException(
            ErrorCode.Incomplete,
            $"{entry.Model} cannot be completed now: no data arrived for {swarm.Timings.RestoreTimeoutMs / 1000} s, " +
            $"and {reason}");
    }

    private static string DescribeStall(FetchStatus status, bool isOwnCopyDamaged) => status switch
    {
        _ when isOwnCopyDamaged =>
            "this node's copy is damaged or unreadable: find and repair the damage with `weightswarm verify`",
        { ReceivedCorruptPiece: true } =>
            "a node sent damaged data: its owner can repair its copy with `weightswarm verify`",
        { Peers: 0 } => "no copy can be reached, directly or through a relay: see `weightswarm status`",
        _ => $"no node is sending data ({status.Peers} connected); they may be paused, or their logs may say why",
    };
}
