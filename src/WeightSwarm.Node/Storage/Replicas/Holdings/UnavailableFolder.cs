using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>A model folder in donated space that failed to load. Its database rows are kept for a retry.</summary>
/// <param name="Key">The model and the folder's path.</param>
/// <param name="Donation">The donation's id.</param>
/// <param name="UnreadablePath">A file that this process may not read; null if the whole donation was
/// unavailable.</param>
internal sealed record UnavailableFolder(LocalModelKey Key, Guid Donation, string? UnreadablePath);
