using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// A model's subfolder of a donated folder that failed to load; its database rows are kept for a retry.
/// <c>UnreadablePath</c> is a file that this process may not read, or null if the whole donated folder was unavailable.
/// </summary>
internal sealed record UnavailableFolder(LocalModelKey Key, Guid Donation, string? UnreadablePath);
