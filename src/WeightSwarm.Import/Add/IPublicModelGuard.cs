using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>Keeps a model that the user has not named from being published, unless it is shown to be public.</summary>
public interface IPublicModelGuard
{
    /// <summary>Predicts the error of each planned <c>add</c>; null for one that is allowed.</summary>
    internal Task<IEnumerable<CommandException?>> PredictErrorsAsync(
        IReadOnlyList<AddModelPlan?> plans, V1.HubEnvironment? hub, CancellationToken cancellation);

    /// <summary>Makes the decision, once the files are hashed and before any of them is published.</summary>
    /// <exception cref="CommandException">The user has not named the model, and it may be private.</exception>
    internal Task RequirePublicAsync(PendingModelAdd add, HashedModel hashed, CancellationToken cancellation);
}
