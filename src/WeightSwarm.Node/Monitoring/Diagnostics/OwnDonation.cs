using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Applies this node's current donation to a view.</summary>
internal static class OwnDonation
{
    /// <summary>
    /// Returns the view with the current donation. The node record on which views are based lags by minutes.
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
