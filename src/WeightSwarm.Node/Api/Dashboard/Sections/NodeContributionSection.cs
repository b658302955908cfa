using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Renders the dashboard section that shows how much this node has contributed to the network.</summary>
internal static class NodeContributionSection
{
    public static Html Render(StatusReply node, UploadTotal uploaded, DateTimeOffset now)
    {
        var since = DateTimeOffset.FromUnixTimeMilliseconds(uploaded.SinceMs).ToOffset(now.Offset);
        return Html.Of($"""
            <section class="card given" aria-labelledby="given">
            <h2 id="given">Your contribution</h2>
            <p class="figure">{ByteSize.Format((ulong)Math.Max(0, uploaded.Bytes))} <span>uploaded</span></p>
            <p>You hold {Plural.Format(node.ModelsHeld, "model")} for the network
            ({ByteSize.Format(node.BytesHeld)}).</p>
            <p class="small">Counted since {since.ToString("d MMMM yyyy", CultureInfo.InvariantCulture)}.</p>
            </section>
            """);
    }
}
