namespace WeightSwarm.Import.Add;

/// <summary>The steps of adding a model, in order. A folder starts at <see cref="Scanning"/>.</summary>
public enum AddPhase
{
    /// <summary>The job has not started.</summary>
    Waiting,

    /// <summary>Asking the server for the model's files.</summary>
    Resolving,

    /// <summary>Hashing the data of an earlier attempt.</summary>
    Checking,

    /// <summary>Receiving the files.</summary>
    Downloading,

    /// <summary>Listing the files.</summary>
    Scanning,

    /// <summary>Checking the structure and safety of the weight files.</summary>
    Inspecting,

    /// <summary>Building the manifest and the torrent.</summary>
    Hashing,

    /// <summary>Seeding the files and publishing the entry.</summary>
    Cataloguing,
}
