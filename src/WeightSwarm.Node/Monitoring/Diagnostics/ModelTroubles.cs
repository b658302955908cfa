using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Models of the catalogue that are about to be lost, and the owner's own that are not whole.</summary>
internal sealed class ModelTroubles(SwarmInbox inbox, DonationLedger ledger, Clock clock) : ITroubleSource
{
    /// <inheritdoc/>
    public async Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation)
    {
        // A large catalogue takes a while to count: not on the core's thread.
        var view = await inbox.AskAsync(core => core?.View, cancellation);
        return view is null ? [] : Of(OwnDonation.In(view, ledger), clock.Now);
    }

    /// <summary>As the view stands.</summary>
    internal static IEnumerable<Trouble> Of(SwarmView view, Instant now)
    {
        if (AtRisk(view, now) is { } risk) yield return risk;
        if (Incomplete(view) is { } incomplete) yield return incomplete;
    }

    private static Trouble? AtRisk(SwarmView view, Instant now)
    {
        var last = HealthReport.Of(view, now).Models
            .Where(m => m is { Risk: Risk.Critical or Risk.Lost, Fetching: 0 } && m.Entry.Slices > 0).ToList();
        if (last.Count == 0) return null;
        var models = view.Models.ToDictionary(model => model.Entry.ModelId);
        var (next, unwanted) = (new NextCopies(view, now), new Unwanted(view, now));
        var stuck = last.Select(m => (m.Entry, m.Risk, WhyNobody: unwanted.WhyNobody(models[m.Entry.ModelId])))
            // While another copy is about to be made there is nothing to be done but wait.
            .Where(m => m.WhyNobody is not null || next.Of(models[m.Entry.ModelId]) is not { IsExpected: true })
            .OrderByDescending(m => m.Risk).ToList();
        if (stuck.Count == 0) return null;
        var (first, risk, why) = stuck[0];
        var text = stuck.Count > 1
            ? $"{stuck.Count} models have one copy or none, and nobody makes another: " +
                Sentence.Some([.. stuck.Select(m => m.Entry.Model)])
            : risk == Risk.Lost ? $"Of {first.Model} some part is lost: no node has a copy that counts"
            : $"{first.Model} is down to its last copy, and nobody makes another";
        return new Trouble(
            TroubleKinds.ModelAtRisk, "", text,
            risk == Risk.Lost || why is null || NetworkTroubles.HasSpareNode(view, now)
                ? $"See what is in the way: `weightswarm why {ShellText.Word(first.Model)}`" : NetworkTroubles.Invite)
        {
            Things = [.. stuck.Select(m => m.Entry.Model)],
        };
    }

    /// <summary>Nobody but the owner of the folder can do anything about it; a whole one of the same name ends
    /// it.</summary>
    private static Trouble? Incomplete(SwarmView view)
    {
        var whole = view.Models.Where(m => !LacksFiles(m.Entry)).Select(m => m.Entry.Model).ToHashSet();
        var cut = view.Models.Where(m => LacksFiles(m.Entry) && !whole.Contains(m.Entry.Model)
            && m.Holders.Any(holder => holder.Node == view.Self && holder.InPlace)).Select(m => m.Entry.Model).ToList();
        return cut.Count == 0 ? null : new Trouble(
            TroubleKinds.ModelIncomplete, "",
            $"{Sentence.Some(cut)} {(cut.Count == 1 ? "lacks" : "lack")} files, and cannot run without them",
            $"`weightswarm show {ShellText.Word(cut[0])}` names them: put them into its folder, and " +
            "`weightswarm add` it again");
    }

    private static bool LacksFiles(Entry entry) =>
        entry.Facts is { } facts && facts.ShardsPresent != facts.ShardsExpected;
}
