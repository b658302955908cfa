using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>
/// Controls write permission on donated files that <c>export</c> has hard-linked for another program.
/// </summary>
public static class WriteProtection
{
    private const UnixFileMode AnyWrite = UnixFileMode.UserWrite | UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;

    /// <summary>Whether nobody has write permission.</summary>
    public static bool IsSet(SafeFileHandle file) => (File.GetUnixFileMode(file) & AnyWrite) == 0;

    /// <summary>Removes everybody's write permission.</summary>
    /// <exception cref="UnauthorizedAccessException">The file belongs to another user.</exception>
    public static void Set(SafeFileHandle file)
    {
        if (!IsSet(file)) File.SetUnixFileMode(file, File.GetUnixFileMode(file) & ~AnyWrite);
    }

    /// <summary>Removes everybody's write permission, if possible.</summary>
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
