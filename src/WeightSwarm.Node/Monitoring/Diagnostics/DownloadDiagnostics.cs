using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports requested models that could not be added, and download URLs that serve wrong data.</summary>
internal sealed class DownloadDiagnostics(DownloadJobManager jobs, WebSeedRegistry origins) : IDiagnosticSource
{
    public Task<IEnumerable<Diagnostic>> CheckAsync(CancellationToken cancellation) =>
        Task.FromResult<IEnumerable<Diagnostic>>(
        [
            .. jobs.Warnings.Select(warning => new Diagnostic(
                DiagnosticKinds.ModelNotAdded, warning.Model, warning.Text,
                FormattableString.Invariant(
                    $"`weightswarm jobs` lists the job; to remove it: `weightswarm jobs cancel {warning.Number}`"))),
            .. origins.Warnings.Select(warning => new Diagnostic(
                DiagnosticKinds.OriginUnusable, warning.Origin, warning.Text,
                "No action is needed: the model is downloaded from other sources")),
        ]);
}
