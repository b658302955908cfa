using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>What this node gives, as the owner has just said it.</summary>
internal static class OwnDonation
{
    /// <summary>The view with it: the node's own record, which all views rest on, follows minutes later.</summary>
    public static SwarmView In(SwarmView view, DonationLedger ledger)
    {
        var given = ledger.DonatedBytes;
        if (!view.Nodes.TryGetValue(view.Self, out var self) || self.DonatedBytes == given) return view;
        var free = Math.Max(0, self.FreeBytes + given - self.DonatedBytes);
        return view with
        {
            Nodes = view.Nodes.SetItem(view.Self, self with { DonatedBytes = given, FreeBytes = free }),
        };
    }
}
