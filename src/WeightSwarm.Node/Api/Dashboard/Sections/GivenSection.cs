using System.Globalization;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>What the owner has done for others so far.</summary>
internal static class GivenSection
{
    /// <param name="node">What <c>status</c> says.</param>
    /// <param name="given">What was sent in all.</param>
    /// <param name="now">The local time.</param>
    public static Html Of(StatusReply node, Given given, DateTimeOffset now)
    {
        var since = DateTimeOffset.FromUnixTimeMilliseconds(given.SinceMs).ToOffset(now.Offset);
        return Html.Of($"""
            <section class="card given" aria-labelledby="given">
            <h2 id="given">Given so far</h2>
            <p class="figure">{ByteSize.Format((ulong)Math.Max(0, given.Bytes))} <span>sent to others</span></p>
            <p>You hold {Plural.Format(node.ModelsHeld, "model")} for everybody, {ByteSize.Format(node.BytesHeld)}.</p>
            <p class="small">Counted since {since.ToString("d MMMM yyyy", CultureInfo.InvariantCulture)}.</p>
            </section>
            """);
    }
}
