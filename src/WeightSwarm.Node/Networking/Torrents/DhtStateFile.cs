using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Stores the engine's DHT state, a few hundred addresses, in the state folder.</summary>
internal static class DhtStateFile
{
    private const string FileName = "dht-nodes";
    private const long MaxBytes = 1 << 20;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Loads the saved DHT state; empty if the file is missing or unreadable, which is harmless.</summary>
    public static byte[] Load(string stateFolder)
    {
        var file = new FileInfo(Path.Combine(stateFolder, FileName));
        try
        {
            return file.Exists && file.Length <= MaxBytes ? File.ReadAllBytes(file.FullName) : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <exception cref="IOException">The disk is full or faulty.</exception>
    public static void Save(string stateFolder, byte[] state) =>
        AtomicFile.Write(Path.Combine(stateFolder, FileName), state, OwnerOnly, replace: true);
}
