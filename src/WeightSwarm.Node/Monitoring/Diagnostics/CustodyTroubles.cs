using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports problems with local replicas.</summary>
internal sealed class CustodyTroubles(CustodyWarnings warnings, DonationLedger ledger) : ITroubleSource
{
    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation)
    {
        if (warnings.All.Count == 0) return Task.FromResult<IEnumerable<Trouble>>([]);
        var donations = ledger.Look().ToDictionary(d => d.Donation.Id, d => d.Donation.Path);
        return Task.FromResult<IEnumerable<Trouble>>([.. warnings.All.Select(warning => Of(warning, donations))]);
    }

    private static Trouble Of(CustodyWarning warning, Dictionary<Guid, string> donations)
    {
        var (kind, about) = warning.About switch
        {
            CustodyWarnings.Space space => (TroubleKinds.DiskFull, donations.GetValueOrDefault(space.Donation, "")),
            CustodyWarnings.Damage damage =>
                (TroubleKinds.CopyDamaged, FormattableString.Invariant($"{damage.Folder} slice {damage.Slice}")),
            CustodyWarnings.LeftBehind left => (TroubleKinds.FilesLeftBehind, left.Folder),
            CustodyWarnings.Files files => (
                donations.Values.Any(path => files.Folder.StartsWith(path + "/", StringComparison.Ordinal))
                    ? TroubleKinds.FilesRefused : TroubleKinds.FolderChanged,
                files.Folder),
            var other => throw new InvalidOperationException($"{other} has no diagnostic kind"),
        };
        return new Trouble(kind, about, warning.Text, warning.Remedy);
    }
}
