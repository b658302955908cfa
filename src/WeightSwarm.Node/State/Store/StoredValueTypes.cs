namespace WeightSwarm.Node.State.Store;

/// <summary>The owner's request to pause the node.</summary>
/// <param name="UntilMs">The end of the pause, Unix milliseconds; null until the owner resumes.</param>
/// <param name="DurationMs">The requested duration; null if unlimited or unknown.</param>
public sealed record NodePauseRequest(long? UntilMs, long? DurationMs = null);

/// <summary>The owner's request to drain the node, that is, to move all its replicas to other nodes.</summary>
/// <param name="SinceMs">The time of the request, Unix milliseconds.</param>
/// <param name="DeadlineMs">The <see cref="JumpResistantClock"/> time at which to stop waiting for other nodes; null
/// for never.</param>
public sealed record NodeDrainRequest(long SinceMs, long? DeadlineMs);

/// <summary>
/// Labels that the owner gives a node so that replicas can be spread across failure domains: operator, location,
/// autonomous system number and country (upper-case ISO 3166-1 alpha-2). Each is empty or 0 if unspecified.
/// </summary>
public sealed record FailureDomainLabels(string Operator, string Site, uint Asn, string Country)
{
    internal static FailureDomainLabels None { get; } = new("", "", 0, "");
}

/// <summary>The bytes of model data uploaded over BitTorrent since a time in Unix milliseconds.</summary>
public sealed record UploadTotal(long Bytes, long SinceMs);

/// <summary>The traffic of one calendar month.</summary>
/// <param name="Month">12 times the year plus the zero-based month, in local time.</param>
/// <param name="Bytes">Bytes uploaded and downloaded.</param>
/// <param name="RelayedBytes">Bytes forwarded for other nodes, each counted once.</param>
internal sealed record MonthTraffic(int Month, long Bytes, long RelayedBytes)
{
    /// <summary>The part of <see cref="Bytes"/> that was moved for outsiders.</summary>
    public long OutsiderBytes { get; init; }

    public MonthTraffic Add(long bytes, long relayedBytes, long outsiderBytes) =>
        new(Month, Bytes + bytes, RelayedBytes + relayedBytes) { OutsiderBytes = OutsiderBytes + outsiderBytes };
}

/// <summary>The monthly traffic total, with the data needed to undo a month rollover caused by a wrong clock.</summary>
/// <param name="Current">The month that the clock shows.</param>
/// <param name="Previous">The total to restore if the clock returns to the previous month; null if none. New traffic is
/// added to both totals.</param>
/// <param name="ChangedMs">When the month last changed, in Unix milliseconds.</param>
internal sealed record MonthlyTrafficState(MonthTraffic Current, MonthTraffic? Previous, long ChangedMs);

/// <summary>The size of the small network, given by its id in hex, whose few copies the owner accepts.</summary>
internal sealed record FewCopiesAcknowledgement(string Network, int Nodes, int SingleCopyModels);

/// <summary>The nodes that store a network's copies, and those that did and have not been replaced.</summary>
internal sealed record StoringNodes(NetworkId Network, IReadOnlyList<StoringNode> Nodes);

/// <summary>A node's id and display name, which may be empty.</summary>
internal sealed record StoringNode(NodeId Id, string Name);

/// <summary>
/// A donated folder's id and quota as set by the configuration file. If the current values differ, they were changed
/// through the CLI.
/// </summary>
public sealed record ConfiguredFolderQuota(Guid Id, long Bytes);

/// <summary>
/// The quota that WEIGHTSWARM_DONATE last specified for a donated folder. While that quota is not yet applied,
/// <c>Superseded</c> is the one that a CLI command had set before, if any.
/// </summary>
public sealed record QuotaFromEnvironment(long Bytes, long? Superseded);

/// <summary>A configured share of the free space, in ten-thousandths, and the bytes that it came to.</summary>
public sealed record MeasuredShare(long Share, long Bytes);

/// <summary>A folder's configured size after a restore, which may be older than the owner's last command.</summary>
/// <param name="Size">Identifies the size or percentage, so that a change is noticed.</param>
/// <param name="AwaitsDisk">Whether the folder must not be donated without its marker file.</param>
public sealed record RestoredFolderSize(string Size, bool AwaitsDisk);
