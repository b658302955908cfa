using WeightSwarm.Core.Announcing;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Networking.Dht;

/// <summary>Decides the monthly limit on DHT traffic, and tells the owner of its effect. Thread-safe.</summary>
internal sealed class DhtLimit : IDiagnosticSource
{
    private readonly LiveSettings _settings;
    private readonly ReachabilityTracker _reach;
    private readonly bool _isLimitedByDefault;

    /// <summary>Records that a node is new, on its first start.</summary>
    public DhtLimit(LiveSettings settings, ReachabilityTracker reach, NodeKey key, NodeStore store)
    {
        (_settings, _reach) = (settings, reach);
        _isLimitedByDefault = key.TakesNewDefault(store.Values.DhtLimitedNode);
    }

    /// <summary>The limit in bytes a month; 0 is unlimited. An upgrade must not hide any model.</summary>
    public long Bytes => Chosen ?? (_isLimitedByDefault ? AnnounceBudget.DefaultLimitBytes : 0);

    private long? Chosen => _settings.Latest.GetAll<long>(SettingTable.DhtTraffic) is [var bytes] ? bytes : null;

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        var state = _reach.Current.Announcements;
        if (state.Omitted > 0 && Bytes > 0) return [DescribeOmitted(state)];
        return Chosen is null && !_isLimitedByDefault && state.ExceedsDefault ? [DescribeUnlimited(state)] : [];
    }

    private Diagnostic DescribeOmitted(AnnouncementState state)
    {
        var count = $"{Plural.Format(state.Omitted, "model")} {(state.Omitted == 1 ? "is" : "are")} not announced";
        return new Diagnostic(
            DiagnosticKinds.DhtLimited with { Brief = count }, "",
            $"{count} in the DHT, to keep within {ByteSize.FormatCompact(Bytes)} a month. Members still get them, " +
            "but outsiders find them only if another holder announces them",
            $"No action is needed. To announce all, which takes {FormatFullCost(state)}, {Suggest("unlimited")}");
    }

    private Diagnostic DescribeUnlimited(AnnouncementState state) => new(
        DiagnosticKinds.DhtUnlimited, "",
        $"Announcing {Plural.Format(state.Models, "model")} in the DHT takes {FormatFullCost(state)}. This node " +
        "predates the limit on that traffic, so it has none",
        $"To announce only the models that need it most, {Suggest(SettingTable.DhtTraffic.Example)}; " +
        "unlimited dismisses this note");

    private string Suggest(string value) =>
        SettingRemedy.SuggestValue(_settings.Latest, SettingTable.DhtTraffic, value);

    private static string FormatFullCost(AnnouncementState state) =>
        $"about {ByteSize.FormatCompact(state.FullMonthlyBytes)} a month and {state.FullNatEntries / 10 * 10} " +
        "entries of the router's NAT table";
}
