using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Selects what the owner's deadlines erase, and words the preview of that. Both come from one selection, and the last
/// copies of a model that the first preview did not name are only handed over. Use one instance for one planning round.
/// </summary>
internal sealed class DeadlinePlan(
    ReplicaTable table, LocalCopyValues values, OwnerDeadlines deadlines, bool isNewDeadline)
{
    private readonly List<ValuedCopy> _erased = [], _kept = [];

    /// <summary>The model folders that the preview names.</summary>
    public HashSet<LocalModelKey> Named { get; } = [];

    /// <summary>Replaces a request that has a deadline with requests for exactly the selected slices.</summary>
    public IEnumerable<FreeUpSpaceRequest> Resolve(Donation donation, FreeUpSpaceRequest demand)
    {
        if (demand.DeadlineUnixMs is null) return [demand];
        var outside = isNewDeadline ? [] : deadlines.ListOutsidePreview();
        var keys = table.ListFolders(donation.Id).Select(each => each.Folder.Key).ToDictionary(key => key.Model);
        var copies = values.List(donation.Id, demand)
            .ConvertAll(copy => copy with { IsOutsidePreview = outside.Contains(keys[copy.Model]) });
        var isKept = CopySelector.SelectForErasure(copies, demand.Bytes)
            .ToLookup(copy => copy is { MayBeLast: true, IsOutsidePreview: true });
        _kept.AddRange(isKept[true]);
        _erased.AddRange(isKept[false]);
        Named.UnionWith(isKept[false].Select(copy => keys[copy.Model]));
        return [Restrict(demand with { DeadlineUnixMs = null }, isKept[true]), Restrict(demand, isKept[false])];
    }

    /// <summary>Returns the preview as sentences without a final full stop; none if no deadline erases data.</summary>
    public ImmutableArray<string> Describe() => Describe(RiskyRemedy.FormatModels);

    /// <summary>Returns the preview of a deadline that is not set yet.</summary>
    public DeadlineEffects GetEffects()
    {
        var lost = _erased.Where(copy => copy.MayBeLast || copy.Value == CopyValue.Withdrawn);
        return new(
            Describe(models => string.Join(", ", models.Select(model => model.Model).Order(StringComparer.Ordinal))),
            [.. lost.Select(copy => copy.Model).Distinct()]);
    }

    private ImmutableArray<string> Describe(Func<IEnumerable<CatalogueEntry>, string> formatModels)
    {
        var lost = _erased.Where(copy => copy.MayBeLast).Select(copy => copy.Model).ToList();
        var withdrawn = _erased.Where(copy => copy.Value == CopyValue.Withdrawn).Select(copy => copy.Model).ToList();
        var atRisk = _erased.Where(copy => !copy.IsOutsidePreview).Select(copy => copy.Model);
        (IEnumerable<Hash256> Models, string Text)[] groups =
        [
            (lost, "These models are LOST at the deadline, unless another node has the deleted parts by then"),
            (withdrawn, "The deadline deletes data of these withdrawn models, which may be their last copy"),
            (atRisk.Except(lost).Except(withdrawn),
                "The deadline deletes parts that other nodes have now, even if those copies are gone by then, of"),
            (_kept.Select(copy => copy.Model), "The deadline keeps these last copies, because they were not named " +
                "when it was set. Set it again to delete them too"),
        ];
        return [.. groups.Where(each => each.Models.Any()).Select(each => $"{each.Text}: {FormatNames(each.Models)}")];

        string FormatNames(IEnumerable<Hash256> models) =>
            formatModels(models.Distinct().Select(model => table.Models[model].Entry));
    }

    private static FreeUpSpaceRequest Restrict(FreeUpSpaceRequest demand, IEnumerable<ValuedCopy> copies) => demand with
    {
        Bytes = long.MaxValue,
        From = copies.GroupBy(copy => copy.Model, copy => copy.Slice)
            .ToImmutableSortedDictionary(model => model.Key, model => SliceSet.Create(model)),
    };
}
