namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Lists the data in the database that cannot be restored from the disks or from other nodes. A change to it triggers a
/// backup, and it is salvaged from a corrupt database that has no backup.
/// </summary>
internal static class IrreplaceableData
{
    /// <summary>The tables that are both backed up after a change and salvaged.</summary>
    internal static readonly ImmutableArray<string> SalvagedTables =
    [
        "membership", "invite_peer", "label", "limit_rule", "decline_rule", "donation", "offer_restriction", "receiver",
    ];

    /// <summary>The prefixes of the <c>meta</c> keys that hold the owner's settings.</summary>
    internal static readonly ImmutableArray<string> SettingPrefixes =
    [
        ModelDeclineRuleStore.HashPrefix,
        PinnedModelStore.Prefix, UnsharedModelStore.Prefix, StoredValues.CapKey, StoredValues.PauseKey,
        StoredValues.PauseDurationKey, StoredValues.SingleCopyKey, StoredValues.FewCopiesKey, StoredValues.BlockedKey,
        StoredValues.NameKey, StoredValues.SiteKey, NetworkMembershipStore.HostNamesPrefix,
        NetworkMembershipStore.ConfiguredPrefix, StoredValues.HousematesKey, StoredValues.FindableKey,
    ];

    // The additional tables are not salvaged, because a damaged row could delete, advertise or publish the wrong data.
    private static readonly HashSet<string> _tables = [.. SalvagedTables, "donation_deadline", "drain"];

    /// <summary>Whether a change to a table's row calls for a backup.</summary>
    /// <remarks>A new model does not: it is found again through its disk or <see cref="RecentModelsFile"/>.</remarks>
    internal static bool IsAffectedBy(string table, SqliteRowChange change) =>
        _tables.Contains(table) || (table, change) is ("local_model", SqliteRowChange.Deleted);

    /// <summary>Whether a key of the <c>meta</c> table holds one of the owner's settings.</summary>
    internal static bool IsSetting(string key) =>
        SettingPrefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));
}
