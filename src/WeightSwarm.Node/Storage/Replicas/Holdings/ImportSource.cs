namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>A second save folder of a model that is served from a different one.</summary>
internal sealed record ImportSource(Guid Donation, string Folder);
