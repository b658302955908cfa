namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>Limits on reconciliation messages and sessions. They apply to both sides.</summary>
internal static class ReconcileLimits
{
    /// <summary>Maximum message size: a 64 KiB frame minus its header.</summary>
    public const int MaxMessageBytes = (64 * 1024) - 16;

    public const int MaxRanges = 1_000;

    /// <summary>Maximum number of ids that a peer may list in one range.</summary>
    public const int MaxListedIds = 1_024;

    /// <summary>Maximum number of messages that the initiator sends in one session.</summary>
    public const int MaxRounds = 16;

    /// <summary>Maximum number of records sent in response to one message; the rest wait for a later one.</summary>
    public const int MaxPushPerStep = 4_096;

    /// <summary>A range with fewer items than this is sent as a list of ids; any other is split up.</summary>
    public const int ListBelow = 32;

    public const int SplitInto = 16;
}
