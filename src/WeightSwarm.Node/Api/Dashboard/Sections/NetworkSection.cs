using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>With whom this node keeps models alive, whether they reach it, and how others come in.</summary>
internal static class NetworkSection
{
    /// <param name="node">What <c>status</c> says; it has a network.</param>
    /// <param name="change">What the reader may do.</param>
    public static Html Of(StatusReply node, Change change) => Html.Of($"""
        <section class="card network" aria-labelledby="network">
        <h2 id="network">Your network</h2>
        <p class="small"><bdi>{node.Network.Name}</bdi></p>
        <p class="figure">{node.NodesOnline + 1}
            <span>of {Plural.Format(node.NodesKnown + 1, "node")} online</span></p>
        {NodeDrawing.Of((int)node.NodesOnline, (int)(node.NodesKnown - node.NodesOnline))}
        <p>{Reach(node)}</p>
        {change.Button("invite", "Invite somebody", "weightswarm invite")}
        </section>
        """);

    private static string Reach(StatusReply node) =>
        node.Reach is null ? "This node stays on this machine, and tries things out."
        : node.Troubles.Any(trouble => trouble.Name == TroubleKinds.PortsClosed.Name)
            ? "Others cannot reach you from outside. You reach them, and that is enough."
        : node.NodesOnline == 0 ? "Whether others reach you is not known yet."
        : "Others reach you from outside.";
}
