using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Members;

/// <summary>A model that a node is copying, by its own account.</summary>
/// <param name="Model">The model's name.</param>
/// <param name="BytesDone">How much of the model the node has.</param>
/// <param name="Bytes">The model's size.</param>
internal sealed record MemberTransfer(string Model, long BytesDone, long Bytes)
{
    private const int MaxShown = 3;

    /// <summary>Lists the running copies by node id.</summary>
    public static ILookup<string, MemberTransfer> List(SwarmSnapshot? snapshot, Instant now)
    {
        List<(NodeId Node, MemberTransfer Transfer)> found = [];
        if (snapshot?.GetReachability(now) is { } reach)
            foreach (var model in reach.View.Models)
                foreach (var claims in model.Claims.GroupBy(claim => claim.Node))
                    if (reach.IsOnline(claims.Key) && Measure(reach.View, model, claims) is { } transfer)
                        found.Add((claims.Key, transfer));
        return found.ToLookup(each => $"{each.Node}", each => each.Transfer);
    }

    public static Html Render(IReadOnlyList<MemberTransfer> transfers) =>
        transfers.Count == 0 ? Html.None : Html.Of($"""
        <ul class="fetches">{Html.Each(transfers.Take(MaxShown), transfer => Html.Of($"""
            <li>Copying <bdi>{transfer.Model}</bdi>
            <progress max="{transfer.Bytes}" value="{transfer.BytesDone}" aria-label="{transfer.Model}"></progress>
            <p class="small">{ByteSize.Format(transfer.BytesDone)} of {ByteSize.Format(transfer.Bytes)}</p></li>
            """))}</ul>
        {(transfers.Count <= MaxShown ? Html.None
            : Html.Of($"""<p class="small">And {transfers.Count - MaxShown} more.</p>"""))}
        """);

    private static MemberTransfer? Measure(SwarmView view, ModelView model, IGrouping<NodeId, FetchClaim> claims)
    {
        var held = model.Holders.FirstOrDefault(holder => holder.Node == claims.Key)?.Verified ?? SliceSet.Empty;
        var running = claims.Where(claim => !held.Contains(claim.Slice)).ToList();
        if (running.Count == 0) return null;
        var progress = CopyProgress.Measure(
            model.Entry,
            slice => held.Contains(slice) ? 100 : running.Find(claim => claim.Slice == slice)?.ProgressPercent,
            isPinned: false, counter: null);
        return new MemberTransfer(view.Labels.GetLabel(model.Entry), progress.BytesDone, model.Entry.Bytes);
    }
}
