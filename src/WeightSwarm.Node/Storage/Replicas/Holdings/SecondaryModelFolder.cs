namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>An additional folder with data of a model that this node serves from a different folder.</summary>
internal sealed record SecondaryModelFolder(Guid Donation, string Folder);
