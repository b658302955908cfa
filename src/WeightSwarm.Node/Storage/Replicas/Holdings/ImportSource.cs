namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>A save folder of a model that is served from another one.</summary>
internal sealed record ImportSource(Guid Donation, string Folder);
