using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Renders a member's view of its network: the nodes, its own reachability and the invite button.</summary>
internal static class NetworkStatusSection
{
    private const int MaxCells = 56, PerRow = 14;

    public static Html Render(StatusReply node, DashboardActionControls controls) =>
        Html.Card("network", "Your network", "network", $"""
        <p class="small"><bdi>{node.Network.Name}</bdi></p>
        <p class="figure">{node.NodesOnline + 1}
            <span>of {Plural.Format(node.NodesKnown + 1, "node")} online</span></p>
        {RenderNodes((int)node.NodesOnline, (int)(node.NodesKnown - node.NodesOnline))}
        <p>{DescribeReachability(node)}{(node.Reach is not { UnreachableHolders.Count: > 0 } reach ? ""
            : $" You cannot reach {UnreachableNodeFormatter.FormatHolders(reach.UnreachableHolders)}.")}</p>
        {controls.Button("invite", "Invite someone", "weightswarm invite")}
        """);

    private static string DescribeReachability(StatusReply node) =>
        node.Reach is null ? "This node is set up for testing, and reaches only nodes on this machine."
        : node.NodesOnline == 0 && node.Troubles.Any(diagnostic => diagnostic.Name == DiagnosticKinds.NobodyOnline.Name)
            ? "No other node can be reached."
        : node.Troubles.Any(diagnostic => diagnostic.Name == DiagnosticKinds.PortsClosed.Name)
            ? node.Reach.RelayAvailable ? "Your ports are closed, so some nodes connect to you through a relay."
                : "Other nodes cannot connect to you."
                    + (node.Reach.UnreachableHolders.Count == 0 ? " Your outgoing connections are enough." : "")
        : node.NodesOnline == 0 ? "It is not yet known whether other nodes can connect to you."
        : "Other nodes can connect to you.";

    /// <summary>Draws the nodes as a honeycomb. Decorative: the adjacent text has the same information.</summary>
    private static Html RenderNodes(int online, int offline)
    {
        var cells = Enumerable.Repeat("here", 1).Concat(Enumerable.Repeat("checked", online))
            .Concat(Enumerable.Repeat("missing", offline)).Take(MaxCells).ToList();
        var rows = (cells.Count + PerRow - 1) / PerRow;
        var drawn = Html.Each(cells.Index(), cell => RenderCell(cell.Item, cell.Index % PerRow, cell.Index / PerRow));
        return Html.Of($"""
            <svg class="comb nodes" aria-hidden="true" width="100%" height="{rows * 16 + 5}">{drawn}</svg>
            """);
    }

    private static Html RenderCell(string kind, int column, int row) => Html.Of($"""
        <path class="{kind}" transform="translate({column * 18 + row % 2 * 9 + 1} {row * 16 + 1})"
            d="M7.8 0l7.8 4.5v9L7.8 18 0 13.5v-9z"/>
        """);
}
