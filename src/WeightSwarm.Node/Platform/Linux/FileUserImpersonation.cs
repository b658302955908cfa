using System.Runtime.InteropServices;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>Lets one thread of a root process access files as another user. See setfsuid(2).</summary>
public static class FileUserImpersonation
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
}
