using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

internal static class LocalCapacityRefresher
{
    /// <summary>
    /// Returns the network view updated with this node's current donated space. The view otherwise uses the node's
    /// published record, which lags by minutes.
    /// </summary>
    public static SwarmView ApplyTo(SwarmView view, DonationLedger ledger)
    {
        var donated = ledger.DonatedBytes;
        if (!view.Nodes.TryGetValue(view.Self, out var self) || self.DonatedBytes == donated) return view;
        var free = Math.Max(0, self.FreeBytes + donated - self.DonatedBytes);
        return view with
        {
            Nodes = view.Nodes.SetItem(view.Self, self with { DonatedBytes = donated, FreeBytes = free }),
        };
    }
}
