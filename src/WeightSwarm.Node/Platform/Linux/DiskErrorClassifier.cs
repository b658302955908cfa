using System.Net.Sockets;

namespace WeightSwarm.Node.Platform.Linux;

internal static class DiskErrorClassifier
{
    /// <summary>ENOSPC, as found in the HResult of an <see cref="IOException"/>.</summary>
    public const int NoSpace = 28;

    private const int OverQuota = 122, WouldBlock = 11; // EDQUOT, EWOULDBLOCK of flock(2)
    private const int InputOutput = 5, Unclean = 117; // EIO, EUCLEAN
    private const int SystemFileTableFull = 23, TooManyOpenFiles = 24; // ENFILE, EMFILE

    /// <summary>Whether an exception means that the volume is full or the user's quota is exhausted.</summary>
    public static bool IsNoSpace(Exception e) => e is IOException && e.HResult is NoSpace or OverQuota;

    /// <summary>Whether an exception means that the disk or its file system is faulty.</summary>
    public static bool IsDiskError(IOException e) => e.HResult is InputOutput or Unclean;

    /// <summary>Whether an exception means that the file is already locked.</summary>
    public static bool IsLocked(IOException e) => e.HResult == WouldBlock;

    public static bool IsAccessDenied(int errno) =>
        errno is LinuxFileSyscalls.NotPermitted or LinuxFileSyscalls.NoAccess;

    public static bool IsAccessDenied(Exception e) =>
        e is UnauthorizedAccessException || e is IOException && IsAccessDenied(e.HResult);

    /// <summary>Whether an errno means that the process or the system has no free file descriptor.</summary>
    public static bool IsOutOfDescriptors(int errno) => errno is TooManyOpenFiles or SystemFileTableFull;

    /// <summary>
    /// Whether an exception, or one that caused it, means that the process or the system has no free file descriptor.
    /// Such an error is temporary and says nothing about the file or its disk.
    /// </summary>
    public static bool IsOutOfDescriptors(Exception e) =>
        (e is IOException && IsOutOfDescriptors(e.HResult))
        || e is SocketException { SocketErrorCode: SocketError.TooManyOpenSockets }
        || (e.InnerException is { } cause && IsOutOfDescriptors(cause));
}
