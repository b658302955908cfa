using WeightSwarm.V1;

namespace WeightSwarm.Cli.Setup;

/// <summary>Records that <c>setup</c> ended without a donation, so that the dashboard does not ask again.</summary>
internal static class DeclinedDonationStep
{
    public static async Task RunAsync(StatusReply status, CliSession session)
    {
        if (status.Donations.Count > 0) return;
        await session.CallAsync(daemon => daemon.Client.DeclineDonationAsync(new(), daemon.Unary()));
    }
}
