using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>What the engine knew of the DHT, kept in the state folder: some hundred addresses.</summary>
internal static class DhtFile
{
    private const string FileName = "dht-nodes";
    private const long MaxBytes = 1 << 20;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Empty where there is none, or none that can be read: it is no loss.</summary>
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
