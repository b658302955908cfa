namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Labels that the owner gives a node so that replicas can be spread across failure domains: operator, location,
/// autonomous system number and country (upper-case ISO 3166-1 alpha-2). Each is empty or 0 if unspecified.
/// </summary>
internal sealed record FailureDomainLabels(string Operator, string Site, uint Asn, string Country)
{
    public static FailureDomainLabels None { get; } = new("", "", 0, "");
}

/// <summary>Stores the node's failure domain labels. Thread-safe.</summary>
internal sealed class FailureDomainLabelStore(Database database)
{
    /// <summary>Returns the node's failure domain labels; initially <see cref="FailureDomainLabels.None"/>.</summary>
    public FailureDomainLabels Get() => database.Read(session => session.QueryOne(
        "SELECT operator, site, asn, country FROM label",
        row => new FailureDomainLabels(row.GetString(0), row.GetString(1), (uint)row.GetInt64(2), row.GetString(3))))
        ?? FailureDomainLabels.None;

    public void Save(FailureDomainLabels labels) => database.Write(session => session.Execute(
        "INSERT OR REPLACE INTO label (id, operator, site, asn, country) VALUES (1, $operator, $site, $asn, $country)",
        ("$operator", labels.Operator), ("$site", labels.Site), ("$asn", (long)labels.Asn),
        ("$country", labels.Country)));
}
