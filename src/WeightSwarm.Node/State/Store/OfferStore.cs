using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Node.State.Store;

/// <summary>A reason not to offer a model unless the owner selects it explicitly. The values are persisted.</summary>
internal enum OfferRestriction
{
    /// <summary>The model may be offered along with all others.</summary>
    None = 0,
    /// <summary>The model comes from a private network.</summary>
    Private = 1,
    /// <summary>The model was withdrawn in the network that it comes from.</summary>
    Withdrawn = 2,
}

/// <summary>Stores the queue of models that are offered to the current network. Durable and thread-safe.</summary>
internal sealed class OfferStore
{
    private readonly Database _database;

    internal OfferStore(Database database) => _database = database;

    /// <summary>Whether there are no offers, pending or rejected.</summary>
    public bool IsEmpty => _database.Read(session => session.Scalar("SELECT 1 FROM offer LIMIT 1")) is null;

    /// <summary>Lists all offers, oldest first.</summary>
    public IReadOnlyList<Offer> List() =>
    [
        .. _database.Read(session => session.Query(
            "SELECT entry, offered_ms, overrides_ms, refusal FROM offer ORDER BY position",
            row => RecordBodies.ParseEntry(row.ReadBytes(0)) is { } entry
                ? new Offer(entry, row.GetInt64(1), row.GetInt64(2), row.IsDBNull(3) ? null : row.GetString(3))
                : null)).OfType<Offer>(),
    ];

    /// <summary>Lists the offered models that still have files on this node.</summary>
    public IReadOnlyList<Hash256> ListHeld() => _database.Read(session => session.Query(
        "SELECT model FROM offer WHERE model IN (SELECT model FROM local_model)", row => row.ReadHash(0)));

    /// <summary>
    /// Appends offers. An offer for a model that is already queued replaces the old one and keeps its position.
    /// </summary>
    public void Save(IEnumerable<Offer> offers) => _database.Write(session =>
    {
        Save(session, offers);
        return true;
    });

    /// <summary>Removes the offers of these models.</summary>
    public void Remove(IEnumerable<Hash256> models) => _database.Write(session =>
    {
        session.ExecuteEach("DELETE FROM offer WHERE model = $model", models, model => [("$model", model.ToArray())]);
        return true;
    });

    /// <summary>Returns the restrictions by model.</summary>
    public IReadOnlyDictionary<Hash256, OfferRestriction> GetRestrictions() => _database.Read(session => session.Query(
        "SELECT model, restriction FROM offer_restriction",
        row => (row.ReadHash(0), (OfferRestriction)row.GetInt32(1))))
        .ToDictionary();

    /// <summary>Sets the restriction of one model.</summary>
    public void Restrict(Hash256 model, OfferRestriction restriction) => _database.Write(session =>
    {
        Restrict(session, [new(model, restriction)]);
        return true;
    });

    internal static void Restrict(SqlSession session, IEnumerable<KeyValuePair<Hash256, OfferRestriction>> models) =>
        session.ExecuteEach(
            "INSERT OR REPLACE INTO offer_restriction (model, restriction) VALUES ($model, $restriction)", models,
            model => [("$model", model.Key.ToArray()), ("$restriction", (int)model.Value)]);

    internal static void Save(SqlSession session, IEnumerable<Offer> offers) => session.ExecuteEach(
        "INSERT INTO offer (model, entry, offered_ms, overrides_ms, refusal) " +
        "VALUES ($model, $entry, $offered, $overrides, $refusal) ON CONFLICT DO UPDATE SET entry = excluded.entry, " +
        "offered_ms = excluded.offered_ms, overrides_ms = excluded.overrides_ms, refusal = excluded.refusal",
        offers,
        offer => [
            ("$model", offer.Entry.ModelId.ToArray()), ("$entry", RecordBodies.MapEntry(offer.Entry).ToByteArray()),
            ("$offered", offer.OfferedMs), ("$overrides", offer.OverridesMs), ("$refusal", offer.RejectionReason)]);
}
