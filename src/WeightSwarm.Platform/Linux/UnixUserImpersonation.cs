using System.Runtime.InteropServices;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Platform.Linux;

/// <summary>Lets a root process, or one of its threads, access files as another user. See credentials(7).</summary>
public static class UnixUserImpersonation
{
    private const uint Query = uint.MaxValue;

    // The system call changes one thread, whereas the C library's setgroups changes all of them.
    private static long SetGroups => RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 159 : 116;

    /// <summary>Runs synchronous work with a user's file permissions. What it creates belongs to that user.</summary>
    /// <exception cref="UnauthorizedAccessException">This process may not change its user.</exception>
    public static T Run<T>(UnixUser user, Func<T> work)
    {
        if (user.Id == FileOwner.CurrentUserId) return work();
        var (ownUser, ownGroup) = (Libc.SetFileSystemUser(Query), Libc.SetFileSystemGroup(Query));
        var ownGroups = new uint[Libc.GetGroups(0, [])];
        _ = Libc.GetGroups(ownGroups.Length, ownGroups);
        try
        {
            var hasGroups = Libc.Syscall(SetGroups, user.Groups.Length, [.. user.Groups]) == 0;
            _ = Libc.SetFileSystemGroup(user.Groups[0]);
            _ = Libc.SetFileSystemUser(user.Id);
            // setfsuid and setfsgid do not report failure.
            if (!hasGroups || Libc.SetFileSystemGroup(Query) != user.Groups[0]
                || Libc.SetFileSystemUser(Query) != user.Id)
                throw new UnauthorizedAccessException($"this process may not act as user {user.Id}");
            return work();
        }
        finally
        {
            _ = Libc.SetFileSystemUser(ownUser);
            _ = Libc.SetFileSystemGroup(ownGroup);
            _ = Libc.Syscall(SetGroups, ownGroups.Length, ownGroups);
        }
    }

    /// <summary>Switches all threads from root to a user until the result is disposed. Does nothing for null.</summary>
    /// <exception cref="UnauthorizedAccessException">This process may not change its user.</exception>
    public static IDisposable? Become(UnixUser? user)
    {
        if (user is null || user.Id == FileOwner.CurrentUserId) return null;
        var (ownGroup, ownGroups) = (Libc.SetFileSystemGroup(Query), new uint[Libc.GetGroups(0, [])]);
        _ = Libc.GetGroups(ownGroups.Length, ownGroups);
        var undo = new DisposeAction(() =>
        {
            _ = Libc.SetUsers(0, 0, 0);
            _ = Libc.SetPrimaryGroups(ownGroup, ownGroup, ownGroup);
            _ = Libc.SetGroups(ownGroups.Length, ownGroups);
        });
        // The real id changes too, because access(2) uses it. The saved id allows the way back.
        if (Libc.SetGroups(user.Groups.Length, [.. user.Groups]) == 0
            && Libc.SetPrimaryGroups(user.Groups[0], user.Groups[0], ownGroup) == 0
            && Libc.SetUsers(user.Id, user.Id, 0) == 0) return undo;
        undo.Dispose();
        throw new UnauthorizedAccessException($"this process may not act as user {user.Id}");
    }

    /// <summary>
    /// Suspends <see cref="Become"/> for this thread's file access until the result is disposed, which must happen on
    /// the same thread. Has no effect outside <see cref="Become"/>.
    /// </summary>
    public static IDisposable ReadAsRoot()
    {
        var before = Libc.SetFileSystemUser(0);
        return new DisposeAction(() => _ = Libc.SetFileSystemUser(before));
    }
}
