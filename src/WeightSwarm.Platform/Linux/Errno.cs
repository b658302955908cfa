namespace WeightSwarm.Platform.Linux;

/// <summary>What a failed file operation says about its disk.</summary>
public enum DiskError
{
    /// <summary>Nothing specific; the file may be missing, for example.</summary>
    Other,

    /// <summary>The operation timed out. This says nothing about the data.</summary>
    NotResponding,

    /// <summary>The volume is full, or the user's quota is exhausted.</summary>
    Full,

    /// <summary>The disk or its file system is faulty.</summary>
    Failing,

    /// <summary>This process lacks permission.</summary>
    AccessDenied,

    /// <summary>The file is already locked.</summary>
    Locked,

    /// <summary>The process or the system has no free file descriptor. This is temporary.</summary>
    TooManyOpenFiles,
}

/// <summary>Linux error numbers, as found in the HResult of an <see cref="IOException"/>.</summary>
public static class Errno
{
    /// <summary>ENOSPC.</summary>
    public const int NoSpace = 28;

    /// <summary>EROFS.</summary>
    public const int ReadOnly = 30;

    /// <summary>EIO.</summary>
    internal const int InputOutput = 5;

    private const int OverQuota = 122, WouldBlock = 11, Unclean = 117; // EDQUOT, EWOULDBLOCK of flock(2), EUCLEAN
    private const int SystemFileTableFull = 23, TooManyOpenFiles = 24; // ENFILE, EMFILE

    /// <summary>Returns what an error number says about the disk.</summary>
    public static DiskError Classify(int errno) => errno switch
    {
        NoSpace or OverQuota => DiskError.Full,
        InputOutput or Unclean => DiskError.Failing,
        LinuxFileSyscalls.NotPermitted or LinuxFileSyscalls.NoAccess => DiskError.AccessDenied,
        WouldBlock => DiskError.Locked,
        TooManyOpenFiles or SystemFileTableFull => DiskError.TooManyOpenFiles,
        _ => DiskError.Other,
    };
}
