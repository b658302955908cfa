namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>The data that the owner's deadlines would erase.</summary>
/// <param name="Warnings">Sentences without a final full stop, with the models' names only.</param>
/// <param name="Lost">The models of which a last copy may be erased.</param>
public sealed record DeadlineEffects(ImmutableArray<string> Warnings, ImmutableArray<Hash256> Lost);
