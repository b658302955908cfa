using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.IntegrationTests.Node.FaultInjection;

/// <summary>Wraps the real disk reader and fails reads of the file marked unreadable.</summary>
internal sealed class FaultyReader(Faults faults) : IScrubReader
{
    private const int InputOutput = 5; // EIO

    private readonly UncachedDiskReader _disk = new();

    public (PathEntryKind Content, long Bytes) Stat(string path, bool followLinks) => _disk.Stat(path, followLinks);

    public IScrubbedFileReader Open(string path, bool followLinks) =>
        new FaultyFile(_disk.Open(path, followLinks), path, faults);

    private sealed class FaultyFile(IScrubbedFileReader file, string path, Faults faults) : IScrubbedFileReader
    {
        public ReadOnlySpan<byte> Read(long offset, int maxBytes)
        {
            faults.OnRead?.Invoke();
            return Path.GetFileName(path) == faults.Unreadable
                ? throw new IOException($"Input/output error: '{path}'", InputOutput)
                : file.Read(offset, maxBytes);
        }

        public void Dispose() => file.Dispose();
    }
}
