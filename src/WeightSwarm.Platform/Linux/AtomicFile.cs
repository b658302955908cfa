using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Platform.Linux;

/// <summary>Writes files atomically: even after a power cut, a file is either complete or absent.</summary>
public static class AtomicFile
{
    /// <summary>Suffix of temporary files. Any left over after a crash may be deleted.</summary>
    public const string TemporarySuffix = ".tmp";

    /// <summary>Writes and syncs a temporary file, renames it, and syncs the folder, which must exist.</summary>
    /// <remarks><paramref name="prepare"/> receives the file while it is empty, to set its owner.</remarks>
    /// <exception cref="IOException">The disk is full or faulty, or the file exists and must not be
    /// replaced.</exception>
    public static void Write(
        string path, ReadOnlySpan<byte> bytes, UnixFileMode mode, bool replace, Action<SafeFileHandle>? prepare = null)
    {
        var temporary = WriteTemporary(path, bytes, mode, flush: true, prepare);
        try
        {
            File.Move(temporary, path, replace);
        }
        catch
        {
            File.Delete(temporary);
            throw;
        }
        FileFlusher.FlushFolder(Path.GetDirectoryName(path)!);
    }

    /// <summary>Writes the temporary file for a path, and returns its own path. A failure leaves no file.</summary>
    internal static string WriteTemporary(
        string path, ReadOnlySpan<byte> bytes, UnixFileMode mode, bool flush, Action<SafeFileHandle>? prepare = null)
    {
        var folder = Path.GetDirectoryName(path)!;
        var temporary = Path.Combine(folder, $".{Path.GetFileName(path)}.{Guid.NewGuid():N}{TemporarySuffix}");
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = mode,
            BufferSize = 0,
        };
        try
        {
            using var stream = new FileStream(temporary, options);
            prepare?.Invoke(stream.SafeFileHandle);
            stream.Write(bytes);
            stream.Flush(flushToDisk: flush);
            return temporary;
        }
        catch
        {
            File.Delete(temporary);
            throw;
        }
    }
}
