using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A reason not to submit a local model to a network's catalogue unless the owner selects that model explicitly. The
/// values are persisted.
/// </summary>
public enum OfferRestriction
{
    /// <summary>The model may be submitted without being selected explicitly.</summary>
    None = 0,
    /// <summary>The model comes from a private network, or is not known to come from a public one.</summary>
    Private = 1,
    /// <summary>The model was withdrawn from the catalogue of the network that it came from.</summary>
    Withdrawn = 2,
}

/// <summary>Durable, thread-safe queue of local models to submit to the current network's catalogue.</summary>
public sealed class OfferStore(Database database)
{
    /// <summary>Whether the queue has no offers, either pending or rejected.</summary>
    internal bool IsEmpty => database.Read(session => session.Scalar("SELECT 1 FROM offer LIMIT 1")) is null;

    /// <summary>Lists the queued offers, oldest first.</summary>
    public IReadOnlyList<PendingOffer> List() =>
    [
        .. database.Read(session => session.Query(
            "SELECT entry, offered_ms, overrides_ms, refusal FROM offer ORDER BY position",
            row => RecordBodyCodec.ParseEntry(row.ReadBytes(0)) is { } entry
                ? new PendingOffer(
                    entry, row.GetInt64(1), row.GetInt64(2), row.IsDBNull(3) ? null : row.GetString(3))
                : null)).OfType<PendingOffer>(),
    ];

    /// <summary>Lists the models submitted to the catalogue that still have files on this node.</summary>
    internal IReadOnlyList<Hash256> ListHeld() => database.Read(session => session.Query(
        "SELECT model FROM offer WHERE model IN (SELECT model FROM local_model)", row => row.ReadHash(0)));

    /// <summary>Queues models for the catalogue. A model that is already queued is updated in place.</summary>
    internal void Save(IEnumerable<PendingOffer> offers) =>
        database.Write(session => Save(session, offers));

    internal void Remove(IEnumerable<Hash256> models) => database.Write(session =>
        session.ExecuteEach("DELETE FROM offer WHERE model = $model", models, model => [("$model", model.ToArray())]));

    /// <summary>Returns the models that must not be offered without being named, and why.</summary>
    public IReadOnlyDictionary<Hash256, OfferRestriction> GetRestrictions() =>
        database.Read(session => session.Query(
        "SELECT model, restriction FROM offer_restriction",
        row => (row.ReadHash(0), (OfferRestriction)row.GetInt32(1))))
        .ToDictionary();

    /// <summary>Records why a model must not be offered without being named.</summary>
    public void Restrict(Hash256 model, OfferRestriction restriction) =>
        database.Write(session => Restrict(session, [new(model, restriction)]));

    internal static void Restrict(
        SqlSession session, IEnumerable<KeyValuePair<Hash256, OfferRestriction>> models) =>
        session.ExecuteEach(
            "INSERT OR REPLACE INTO offer_restriction (model, restriction) VALUES ($model, $restriction)", models,
            model => [("$model", model.Key.ToArray()), ("$restriction", (int)model.Value)]);

    internal static void Save(SqlSession session, IEnumerable<PendingOffer> offers) =>
        session.ExecuteEach(
        "INSERT INTO offer (model, entry, offered_ms, overrides_ms, refusal) " +
        "VALUES ($model, $entry, $offered, $overrides, $refusal) ON CONFLICT DO UPDATE SET entry = excluded.entry, " +
        "offered_ms = excluded.offered_ms, overrides_ms = excluded.overrides_ms, refusal = excluded.refusal",
        offers,
        offer => [
            ("$model", offer.Entry.ModelId.ToArray()), ("$entry", RecordBodyCodec.MapEntry(offer.Entry).ToByteArray()),
            ("$offered", offer.OfferedMs), ("$overrides", offer.OverridesMs), ("$refusal", offer.RejectionReason)]);
}
