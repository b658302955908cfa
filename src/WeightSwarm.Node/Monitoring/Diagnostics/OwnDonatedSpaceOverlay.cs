using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Corrects a view for changes to this node's donated space that are not published yet.</summary>
internal static class OwnDonatedSpaceOverlay
{
    /// <summary>
    /// Returns the view with this node's current donated space; its published record lags by minutes.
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
