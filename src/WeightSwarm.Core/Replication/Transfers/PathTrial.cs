using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Replication.Transfers;

/// <summary>The ways in which a download can add connections, in the order in which it tries them.</summary>
public enum PathKind
{
    /// <summary>Connections to a holder that is not in use, through relays if necessary.</summary>
    OtherHolder,

    /// <summary>
    /// Direct TCP connections to a holder whose connection cannot fill a fast line: it uses uTP, or its window is as
    /// large as the sender's socket buffer.
    /// </summary>
    Widening,

    /// <summary>
    /// More connections to a holder that is in use. They help on a long path with packet loss, which limits each TCP
    /// connection separately, and reach a relayed holder through its other relays.
    /// </summary>
    Parallel,

    /// <summary>A relayed connection to a holder that is in use, in case the path to it is throttled.</summary>
    Detour,
}

/// <summary>One way to add connections to one holder.</summary>
public readonly record struct PathOption(PathKind Kind, NodeId Holder);

/// <summary>Additional connections that a <see cref="SlowPathProbe"/> is trying, or has decided to keep.</summary>
public sealed class PathTrial
{
    internal PathTrial(PathKind kind, IReadOnlyList<NodeId> holders, long baseline, long nowMs) =>
        (Kind, Holders, Baseline, StartedMs) = (kind, holders, baseline, nowMs);

    /// <summary>The kind of the connections.</summary>
    public PathKind Kind { get; }

    /// <summary>The holders to connect to; at least one.</summary>
    public IReadOnlyList<NodeId> Holders { get; }

    /// <summary>Whether the connections should be closed.</summary>
    public bool HasEnded { get; internal set; }

    /// <summary>The download's rate before the trial, in bytes per second.</summary>
    internal long Baseline { get; }

    internal long StartedMs { get; }

    /// <summary>When the connections last carried their share of the download.</summary>
    internal long UsefulAtMs { get; set; }

    /// <summary>The bytes that the connections have delivered during the current measurement.</summary>
    internal long MeasuredBytes { get; set; }

    /// <summary>Records payload that arrived over one of the connections.</summary>
    public void AddReceived(long bytes) => MeasuredBytes += bytes;
}
