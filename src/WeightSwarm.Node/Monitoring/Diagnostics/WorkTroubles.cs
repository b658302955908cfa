using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports requested models that could not be added, and origins that serve wrong data.</summary>
internal sealed class WorkTroubles(HubJobs jobs, OriginBook origins) : ITroubleSource
{
    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) =>
        Task.FromResult<IEnumerable<Trouble>>(
        [
            .. jobs.Warnings.Select(warning => new Trouble(
                TroubleKinds.ModelNotAdded, warning.Model, warning.Text,
                FormattableString.Invariant(
                    $"`weightswarm jobs` lists it; to remove it: `weightswarm jobs cancel {warning.Number}`"))),
            .. origins.Warnings.Select(warning => new Trouble(
                TroubleKinds.OriginUnusable, warning.Origin, warning.Text, "Other sources are used in the meantime")),
        ]);
}
