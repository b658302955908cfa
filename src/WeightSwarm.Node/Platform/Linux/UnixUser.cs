using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace WeightSwarm.Node.Platform.Linux;

/// <summary>A Unix user id with its group ids: at least one, the primary group first.</summary>
internal sealed record UnixUser(uint Id, ImmutableArray<uint> Groups)
{
    private const uint NobodyId = 65534;
    private const int Read = 4, Search = 1, MaxGroups = 65536, MaxAclBytes = 8192;

    // The entry tags of acl(5), as the attribute stores them.
    private const int NamedUser = 2, OwningGroup = 4, NamedGroup = 8;

    private static readonly Lock _accounts = new();

    public static UnixUser Nobody { get; } = new(NobodyId, [NobodyId]);

    /// <summary>Looks up a user's groups. An id without an account gets the group of <see cref="Nobody"/>.</summary>
    public static UnixUser Find(uint id)
    {
        // getpwuid(3) returns a static buffer.
        lock (_accounts)
        {
            var account = Libc.GetAccount(id);
            if (account == IntPtr.Zero) return Nobody with { Id = id };
            // struct passwd: name, password, user id, group id.
            var group = (uint)Marshal.ReadInt32(account, 2 * IntPtr.Size + sizeof(uint));
            var (groups, count) = (new uint[MaxGroups], MaxGroups);
            if (Libc.GetGroupList(Marshal.ReadIntPtr(account), group, groups, ref count) < 0) count = 0;
            return new UnixUser(id, [.. groups.Take(count).Prepend(group).Distinct()]);
        }
    }

    /// <summary>Whether the mode and POSIX ACL of a file let this user read it. Its folders are not checked.</summary>
    public bool CanRead(string realPath) => HasPermission(realPath, Read);

    /// <summary>Whether this user may traverse a folder. Parent folders are not checked.</summary>
    public bool CanSearch(string realFolder) => HasPermission(realFolder, Search);

    private bool HasPermission(string path, int permission)
    {
        if (Id == 0) return true;
        if (Posix.Statx(path) is not { } stat) return false;
        if (stat.User == Id) return (stat.Mode >> 6 & permission) != 0;
        // With an ACL, the group bits of the mode are its mask.
        var (mask, acl) = (stat.Mode >> 3 & permission, ReadAcl(path));
        if (acl.Count == 0) acl.Add((OwningGroup, mask, 0));
        var matches = acl.FindAll(entry => entry.Tag == NamedUser && entry.Id == Id);
        if (matches.Count == 0)
            matches = acl.FindAll(entry => entry.Tag == OwningGroup && Groups.Contains(stat.Group)
                || entry.Tag == NamedGroup && Groups.Contains(entry.Id));
        return matches.Count > 0 ? matches.Exists(entry => (entry.Rights & mask) != 0) : (stat.Mode & permission) != 0;
    }

    private static List<(int Tag, int Rights, uint Id)> ReadAcl(string path)
    {
        var bytes = new byte[MaxAclBytes];
        var length = Libc.GetAttribute(path, "system.posix_acl_access", bytes, bytes.Length);
        List<(int, int, uint)> entries = [];
        // A 4-byte version, then 8-byte entries.
        for (var at = 4; at + 8 <= length; at += 8)
            entries.Add((bytes[at], bytes[at + 2], BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(at + 4))));
        return entries;
    }
}
