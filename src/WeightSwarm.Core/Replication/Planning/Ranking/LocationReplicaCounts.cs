using WeightSwarm.Core.Cluster.Views;

namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>The location limits that one more replica would exceed, from least to most serious.</summary>
internal enum ExceededLocationLimits : byte
{
    /// <summary>No limit would be exceeded, or the node's location is unknown.</summary>
    None,
    Country,
    AutonomousSystem,
    Both,
}

/// <summary>
/// A country or autonomous system that should get no further replica of a slice. It has reached its limit, or will once
/// its nodes that are ahead of the local node in line have fetched the slice.
/// </summary>
/// <param name="Name">The name, such as "AS3320" or "DE".</param>
/// <param name="Kind">"AS" or "country".</param>
/// <param name="Copies">Replicas at the location, including those being fetched.</param>
/// <param name="Limit">The location's limit.</param>
/// <param name="Target">Target number of replicas.</param>
internal sealed record LocationWithMaxReplicas(string Name, string Kind, int Copies, int Limit, int Target)
{
    public string Describe() => $"{Name} holds or is fetching {Copies} of {Target} copies (limit per {Kind}: {Limit})"
        + (Copies < Limit ? ", and other nodes there are ahead in line" : "");
}

/// <summary>
/// Counts a model slice's replicas per autonomous system (AS) and country. A provider's outage or a legal order can
/// remove many replicas at once, so of N replicas an AS should have at most ceil(N/2), and a country at most
/// ceil(2N/3). <para>These limits affect only the ranking of nodes; a replica above them still counts. Otherwise an
/// unattainable limit would cause endless replication or block deletions, and nodes with different views would undo
/// each other's work. If every candidate would exceed a limit, one still takes the slice, preferably one that exceeds
/// only the country limit.</para> <para>Locations are self-reported, which is safe enough. A node that reports none is
/// never limited, so it gains nothing by lying. Nodes that falsely claim an AS can delay its real nodes, but cannot
/// exclude them. And the ranking is public, so an attacker can get a high rank anyway
/// (<see cref="RendezvousHashing"/>).</para>
/// </summary>
internal sealed class LocationReplicaCounts
{
    private const int Unknown = -1;

    private readonly int[] _systems, _countries;
    private readonly List<string> _names = [];
    private readonly int[] _copies, _marks;
    private int _mark, _target, _maxInSystem, _maxInCountry;

    private LocationReplicaCounts(NodeView[] nodes)
    {
        var numbers = new SortedDictionary<string, int>(StringComparer.Ordinal);
        _systems = [.. nodes.Select(n => GetOrAddNumber(n.Asn == 0 ? "" : FormatAsn(n.Asn), numbers))];
        _countries = [.. nodes.Select(n => GetOrAddNumber(n.Country, numbers))];
        _copies = new int[_names.Count];
        _marks = new int[_names.Count];
    }

    /// <summary>Creates empty counts for the nodes' locations; null if no node reports a location.</summary>
    public static LocationReplicaCounts? FromNodes(NodeView[] nodes) =>
        Array.Exists(nodes, n => n.Asn > 0 || n.Country.Length > 0) ? new LocationReplicaCounts(nodes) : null;

    public static string FormatAsn(uint asn) => string.Create(CultureInfo.InvariantCulture, $"AS{asn}");

    /// <summary>Returns the preferred maximum number of replicas in one autonomous system.</summary>
    public static int GetAsLimit(int target) => (target + 1) / 2;

    /// <summary>Returns the preferred maximum number of replicas in one country, for a replica target.</summary>
    public static int GetCountryLimit(int target) => ((2 * target) + 2) / 3;

    public void StartSlice(int target)
    {
        _mark++;
        (_target, _maxInSystem, _maxInCountry) = (target, GetAsLimit(target), GetCountryLimit(target));
    }

    /// <summary>Counts a node's replica or announced fetch towards its autonomous system and country.</summary>
    public void Add(int node) => Change(node, 1);

    public void Remove(int node) => Change(node, -1);

    /// <summary>
    /// Returns which replica limits (per country, per autonomous system) one more replica on a node would exceed.
    /// <paramref name="node"/> is the node's index, or -1 for an unknown node.
    /// </summary>
    public ExceededLocationLimits GetCrowding(int node)
    {
        if (node < 0) return ExceededLocationLimits.None;
        var country = GetCount(_countries[node]) >= _maxInCountry;
        var system = GetCount(_systems[node]) >= _maxInSystem;
        if (system) return country ? ExceededLocationLimits.Both : ExceededLocationLimits.AutonomousSystem;
        return country ? ExceededLocationLimits.Country : ExceededLocationLimits.None;
    }

    /// <summary>Returns the country or autonomous system whose replica limit the node would exceed, or null.</summary>
    public LocationWithMaxReplicas? Explain(int node, ExceededLocationLimits crowding) => crowding switch
    {
        ExceededLocationLimits.None => null,
        ExceededLocationLimits.Country => new LocationWithMaxReplicas(
            _names[_countries[node]], "country", GetCount(_countries[node]), _maxInCountry, _target),
        _ => new LocationWithMaxReplicas(
            _names[_systems[node]], "AS", GetCount(_systems[node]), _maxInSystem, _target),
    };

    private int GetCount(int location) => location != Unknown && _marks[location] == _mark ? _copies[location] : 0;

    private void Change(int node, int by)
    {
        ChangeIn(_systems[node], by);
        ChangeIn(_countries[node], by);
    }

    private void ChangeIn(int location, int by)
    {
        if (location == Unknown) return;
        _copies[location] = GetCount(location) + by;
        _marks[location] = _mark;
    }

    private int GetOrAddNumber(string name, SortedDictionary<string, int> numbers)
    {
        if (name.Length == 0) return Unknown;
        if (numbers.TryGetValue(name, out var number)) return number;
        numbers.Add(name, number = _names.Count);
        _names.Add(name);
        return number;
    }
}
