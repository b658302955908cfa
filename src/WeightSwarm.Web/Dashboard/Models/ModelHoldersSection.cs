using WeightSwarm.Control.Replies;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>Renders which nodes hold each slice of a model, grouped by location.</summary>
internal static class ModelHoldersSection
{
    private const int MaxSeparateParts = 60, MaxNodes = 60;

    public static Html Render(
        WhyReply why, ShowReply show, IReadOnlyList<FailureDomainNodeGroup> places, string self,
        ModelHealth? health = null) =>
        Html.Card("holders", "Who holds which part", "holders", $"""
        <p class="small">{DescribeParts(why)} Copies at one location count as one.</p>
        <ul class="places">{Html.Each(LimitNodes(places), place => Render(place, why, show, self, health))}</ul>
        {RenderTotal(why)}{RenderUnreachable(health)}
        {RenderLegend()}
        """);

    private static string DescribeParts(WhyReply why) => why.Slices.Count == 1 ? "The model is stored as a single part."
        : $"The model is stored in {Plural.Format(why.Slices.Count, "part")}, shown in order along each bar.";

    private static IEnumerable<FailureDomainNodeGroup> LimitNodes(IReadOnlyList<FailureDomainNodeGroup> places)
    {
        var left = MaxNodes;
        foreach (var place in places)
        {
            if (left <= 0) yield break;
            yield return place with { Nodes = [.. place.Nodes.Take(left)] };
            left -= place.Nodes.Length;
        }
    }

    private static Html Render(
        FailureDomainNodeGroup place, WhyReply why, ShowReply show, string self, ModelHealth? health) => Html.Of($"""
        <li data-key="{place.Nodes[0].ToString()}"><h3><bdi>{place.Name}</bdi></h3><ul>{Html.Each(place.Nodes, node =>
        {
            var id = node.ToString();
            var row = ModelSliceStateBar.FromWhyReply(why, id, id == self);
            var holder = show.Holders.FirstOrDefault(holder => holder.NodeId == id);
            var name = why.Slices.SelectMany(slice => slice.Copies).FirstOrDefault(copy => copy.NodeId == id)?.NodeName;
            var who = id == self ? "this node" : NodeName.Format(name ?? "", id);
            return Html.Of($"""
                <li class="holder" data-key="{id}"><span class="who">{who}</span>
                {RenderStrip(row, row.Describe())}
                <span class="small">{DescribeHolder(row, holder, why, id, health)}</span></li>
                """);
        })}</ul></li>
        """);

    private static string DescribeHolder(
        ModelSliceStateBar row, HolderInfo? holder, WhyReply why, string node, ModelHealth? health)
    {
        var has = row.Held == row.Kinds.Length ? "all parts"
            : $"{row.Held} of {Plural.Format(row.Kinds.Length, "part")}";
        var reason = why.Slices.SelectMany(slice => slice.Copies)
            .FirstOrDefault(copy => copy.NodeId == node && copy is { Counted: false, Claim: false })?.Reason;
        var counted = reason is null ? "still counted" : "no longer counted";
        if (health is not null && UnreachableNodeFormatter.ListWithMissingDisk(health).Contains(node))
            return $"{has}; disk missing, {counted}";
        if (holder is { Online: false })
            return $"{has}; offline for {DurationFormatter.Format(TimeSpan.FromSeconds(holder.AbsentS))}, {counted}";
        if (reason is not null) return $"{has}; not counted: {reason}";
        if (holder is not { Condition.Length: > 0 }) return has;
        return $"{has}; {HolderConditionFormatter.Format(holder)}, {counted}";
    }

    private static Html RenderUnreachable(ModelHealth? health) =>
        UnreachableNodeFormatter.ListWithoutPath(health is null ? [] : [health]) is { Count: > 0 } ids
            ? Html.Of($"<p>This node cannot reach {UnreachableNodeFormatter.FormatHolders(ids)}.</p>") : Html.None;

    private static Html RenderTotal(WhyReply why)
    {
        if (why.Slices.Count < 2) return Html.None;
        var target = why.Model.TargetCopies;
        var row = new ModelSliceStateBar([.. why.Slices.Select(slice => GetCssClass(slice.Durable, target))]);
        var (min, max) = (why.Slices.Min(slice => slice.Durable), why.Slices.Max(slice => slice.Durable));
        var label = $"{(min == max ? "" : $"{min} to ")}{Plural.Format(max, "copy", "copies")} of each part";
        return Html.Of($"""
            <p class="holder all"><span class="who">total</span>{RenderStrip(row, label)}
            <span class="small">{label}, target {target}</span></p>
            """);
    }

    private static string GetCssClass(uint copies, uint target) =>
        copies == 0 ? "none" : copies >= target ? "enough" : copies == 1 ? "last" : "few";

    private static Html RenderStrip(ModelSliceStateBar row, string label)
    {
        var each = 100.0 / row.Kinds.Length;
        return Html.Of($"""
            <svg class="strip" role="img" aria-label="{label}" width="100%" height="16">{Html.Each(
                row.GetRuns(MaxSeparateParts),
                run => Html.Of($"""
                    <rect class="{run.Kind}" x="{run.First * each}%" width="{run.Count * each}%" height="16"/>
                    """))}</svg>
            """);
    }

    private static Html RenderLegend() => Html.Of($"""
        <ul class="legend" aria-hidden="true">{Html.Each(ModelSliceStateBar.AllKinds, kind => Html.Of($"""
            <li><svg class="strip" width="16" height="16"><rect class="{kind.Kind}" width="16" height="16"/></svg>
            {kind.Words}</li>
            """))}</ul>
        """);
}
