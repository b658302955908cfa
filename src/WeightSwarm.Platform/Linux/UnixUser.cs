using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Linux;

/// <summary>A Unix user id with its group ids: at least one, the primary group first.</summary>
public sealed record UnixUser(uint Id, ImmutableArray<uint> Groups)
{
    private const uint NobodyId = 65534;
    private const int MaxGroups = 65536;

    // getpwuid(3), getpwnam(3) and getgrgid(3) return a static buffer.
    private static readonly Lock _accounts = new();

    /// <summary>The unprivileged account <c>nobody</c>.</summary>
    public static UnixUser Nobody { get; } = new(NobodyId, [NobodyId]);

    /// <summary>The account's name; empty if it was not looked up, or there is no account.</summary>
    public string Name { get; init; } = "";

    /// <summary>The account's home folder; empty if it was not looked up, or there is no account.</summary>
    public string Home { get; init; } = "";

    /// <summary>Looks up a user's groups. An id without an account gets the group of <see cref="Nobody"/>.</summary>
    public static UnixUser Find(uint id)
    {
        lock (_accounts) return FromAccount(Libc.GetAccount(id)) ?? Nobody with { Id = id };
    }

    /// <summary>Looks up a user by name; null if there is no such account.</summary>
    public static UnixUser? Find(string name)
    {
        lock (_accounts) return FromAccount(Libc.GetAccount(name));
    }

    /// <summary>Returns a group's name; null if it has none.</summary>
    public static string? FindGroupName(uint id)
    {
        lock (_accounts)
            return Libc.GetGroup(id) is var group and not 0 ? Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(group)) : null;
    }

    /// <summary>Whether the mode and POSIX ACL of a file let this user read it. Its folders are not checked.</summary>
    public bool CanRead(string realPath) => HasPermission(realPath, PosixAcl.Read);

    /// <summary>Whether this user may traverse a folder. Parent folders are not checked.</summary>
    public bool CanSearch(string realFolder) => HasPermission(realFolder, PosixAcl.Search);

    /// <summary>Whether a file's mode and ACL give this user all the given <see cref="PosixAcl"/> rights.</summary>
    public bool HasPermission(string realPath, int rights)
    {
        if (Id == 0) return true;
        if (Posix.Statx(realPath) is not { } stat) return false;
        if (stat.User == Id) return (stat.Mode >> 6 & rights) == rights;
        // With an ACL, the group bits of the mode are its mask.
        var (mask, acl) = (stat.Mode >> 3 & rights, PosixAcl.ReadEntries(realPath));
        if (acl.Count == 0) acl.Add((PosixAcl.OwningGroup, mask, 0));
        var matches = acl.FindAll(entry => entry.Tag == PosixAcl.NamedUser && entry.Id == Id);
        if (matches.Count == 0)
            matches = acl.FindAll(entry => (entry.Tag == PosixAcl.OwningGroup && Groups.Contains(stat.Group))
                || (entry.Tag == PosixAcl.NamedGroup && Groups.Contains(entry.Id)));
        return matches.Count > 0 ? matches.Exists(entry => (entry.Rights & mask) == rights)
            : (stat.Mode & rights) == rights;
    }

    /// <summary>Reads a struct passwd: name, password, user id, group id, comment, home folder.</summary>
    private static UnixUser? FromAccount(IntPtr account)
    {
        if (account == IntPtr.Zero) return null;
        var (name, ids) = (Marshal.ReadIntPtr(account), 2 * IntPtr.Size);
        var group = (uint)Marshal.ReadInt32(account, ids + sizeof(uint));
        var user = new UnixUser((uint)Marshal.ReadInt32(account, ids), [])
        {
            Name = Marshal.PtrToStringUTF8(name) ?? "",
            Home = Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(account, ids + 2 * sizeof(uint) + IntPtr.Size)) ?? "",
        };
        var (groups, count) = (new uint[MaxGroups], MaxGroups);
        if (Libc.GetGroupList(name, group, groups, ref count) < 0) count = 0;
        return user with { Groups = [.. groups.Take(count).Prepend(group).Distinct()] };
    }
}
