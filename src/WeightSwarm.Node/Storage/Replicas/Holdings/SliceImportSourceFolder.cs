namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>A second folder with data of a served model, from which missing slices can be copied.</summary>
internal sealed record SliceImportSourceFolder(Guid Donation, string Folder);
