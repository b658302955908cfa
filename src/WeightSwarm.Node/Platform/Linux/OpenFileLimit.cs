namespace WeightSwarm.Node.Platform.Linux;

/// <summary>The number of file descriptors that this process may hold: RLIMIT_NOFILE of getrlimit(2).</summary>
internal static class OpenFileLimit
{
    private const int OpenFiles = 7; // RLIMIT_NOFILE
    private const int UsualSoftLimit = 1024;

    /// <summary>
    /// Raises the soft limit to the hard limit, and returns the soft limit that is then in force. The .NET runtime does
    /// this at startup, but a native build does not.
    /// </summary>
    public static int Raise()
    {
        if (Libc.GetLimit(OpenFiles, out var limit) != 0) return UsualSoftLimit;
        var isRaised = Libc.SetLimit(OpenFiles, limit with { Soft = limit.Hard }) == 0;
        return (int)Math.Min(isRaised ? limit.Hard : limit.Soft, int.MaxValue);
    }
}
