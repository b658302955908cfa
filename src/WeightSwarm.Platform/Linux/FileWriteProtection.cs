using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Platform.Linux;

/// <summary>Write-protects donated files that <c>export</c> has hard-linked into another program's folder.</summary>
public static class FileWriteProtection
{
    private const UnixFileMode AnyWrite = UnixFileMode.UserWrite | UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;

    /// <summary>Whether a file is read-only for all users.</summary>
    public static bool IsSet(SafeFileHandle file) => (File.GetUnixFileMode(file) & AnyWrite) == 0;

    /// <summary>Makes a file read-only for all users.</summary>
    /// <exception cref="UnauthorizedAccessException">The file belongs to another user.</exception>
    public static void Set(SafeFileHandle file)
    {
        if (!IsSet(file)) File.SetUnixFileMode(file, File.GetUnixFileMode(file) & ~AnyWrite);
    }

    /// <summary>Makes a file read-only for all users, if possible.</summary>
    internal static void TrySet(string path) => TryChange(path, mode => mode & ~AnyWrite);

    /// <summary>Gives the owner write permission. If that fails, the write that follows reports why.</summary>
    internal static void TryClear(string path) => TryChange(path, mode => mode | UnixFileMode.UserWrite);

    private static void TryChange(string path, Func<UnixFileMode, UnixFileMode> change)
    {
        try
        {
            if (FileMetadata.Read(path) is not { Kind: FileKind.File }) return;
            var mode = File.GetUnixFileMode(path);
            if (change(mode) != mode) File.SetUnixFileMode(path, change(mode));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The disk is read-only or missing, or the file belongs to another user.
        }
    }
}
