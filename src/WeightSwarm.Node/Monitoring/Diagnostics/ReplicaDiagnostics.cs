using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports the storage layer's <see cref="ReplicaWarnings"/> as diagnostics.</summary>
internal sealed class ReplicaDiagnostics(ReplicaWarnings warnings, DonationLedger ledger) : IDiagnosticSource
{
    public Task<IEnumerable<Diagnostic>> CheckAsync(CancellationToken cancellation)
    {
        if (warnings.All.Count == 0) return Task.FromResult<IEnumerable<Diagnostic>>([]);
        var donations = ledger.GetRecentStatus().ToDictionary(d => d.Donation.Id, d => d.Donation.Path);
        return Task.FromResult<IEnumerable<Diagnostic>>(
            [.. warnings.All.Select(warning => FromWarning(warning, donations))]);
    }

    private static Diagnostic FromWarning(ReplicaWarning warning, Dictionary<Guid, string> donations)
    {
        var (kind, about) = warning.Subject switch
        {
            ReplicaWarnings.DiskFullProblem space =>
                (DiagnosticKinds.DiskFull, donations.GetValueOrDefault(space.Donation, "")),
            ReplicaWarnings.CorruptSliceProblem damage =>
                (DiagnosticKinds.CopyDamaged, FormattableString.Invariant($"{damage.Folder} slice {damage.Slice}")),
            ReplicaWarnings.LeftoverFilesProblem left => (DiagnosticKinds.FilesLeftBehind, left.Folder),
            ReplicaWarnings.MissingFilesProblem missing => (DiagnosticKinds.FilesMissing, missing.Folder),
            ReplicaWarnings.BackupRollbackProblem donation => (DiagnosticKinds.Reverifying, donation.Folder),
            ReplicaWarnings.TooManyOpenFilesProblem => (DiagnosticKinds.TooManyOpenFiles, ""),
            ReplicaWarnings.ModelFolderProblem files => (
                donations.Values.Any(path => files.Folder.StartsWith(path + "/", StringComparison.Ordinal))
                    ? DiagnosticKinds.FilesRefused : DiagnosticKinds.FolderChanged,
                files.Folder),
            var other => throw new InvalidOperationException($"{other} has no diagnostic kind"),
        };
        return new Diagnostic(kind, about, warning.Text, warning.Remedy);
    }
}
