using WeightSwarm.Core.Cluster.Views;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>Changes one part of a <see cref="SwarmFixture"/> view.</summary>
internal static class ViewChanges
{
    public static SwarmView WithNode(this SwarmView view, int number, Func<NodeView, NodeView> change) =>
        view with { Nodes = view.Nodes.SetItem(SwarmFixture.Id(number), change(view.Nodes[SwarmFixture.Id(number)])) };

    /// <summary>Changes the first model.</summary>
    public static SwarmView WithModel(this SwarmView view, Func<ModelView, ModelView> change) =>
        view with { Models = view.Models.SetItem(0, change(view.Models[0])) };

    /// <summary>Changes a node's holding of the first model.</summary>
    public static SwarmView WithHolding(
        this SwarmView view, int number, Func<ModelSlicesOnNode, ModelSlicesOnNode> change)
    {
        var holding = view.Models[0].Holders.Single(holder => holder.Node == SwarmFixture.Id(number));
        return view.WithModel(model => model with { Holders = model.Holders.Replace(holding, change(holding)) });
    }
}
