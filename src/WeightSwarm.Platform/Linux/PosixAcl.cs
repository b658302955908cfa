using System.Buffers.Binary;

namespace WeightSwarm.Platform.Linux;

/// <summary>Reads and extends the access control list of a file or folder. See acl(5).</summary>
public static class PosixAcl
{
    /// <summary>The permission bits of an ACL entry: read, and execute (traverse, for a folder).</summary>
    public const int Read = 4, Search = 1;

    /// <summary>The tags of ACL entries, as in acl(5).</summary>
    // The entry tags, in the order in which the attribute stores them.
    public const int Owner = 1, NamedUser = 2, OwningGroup = 4, NamedGroup = 8, Mask = 16, Other = 32;

    private const string Attribute = "system.posix_acl_access";
    private const int Version = 2, HeaderBytes = 4, EntryBytes = 8, MaxBytes = 8192, AllRights = 7;
    private const uint NoId = uint.MaxValue;

    /// <summary>
    /// Gives one user additional rights, like <c>setfacl -m u:USER:RIGHTS</c>. Nobody else gains or loses any, although
    /// <c>ls -l</c> then shows the list's mask in place of the group's rights.
    /// </summary>
    /// <exception cref="IOException">The path contains a symbolic link, or its file system has no ACLs.</exception>
    public static void Grant(string realPath, uint user, int rights)
    {
        using var file = SymlinkPathResolver.Open(realPath);
        var opened = LinuxFileSyscalls.GetProcPath(file);
        var entries = ReadEntries(opened) is { Count: > 0 } present ? present : FromMode(File.GetUnixFileMode(opened));
        if (!TryWriteEntries(opened, Extend(entries, user, rights))) throw LinuxFileSyscalls.CreateLastError(realPath);
    }

    /// <summary>Replaces a file's access ACL. Returns false on failure.</summary>
    public static bool TryWriteEntries(string path, List<(int Tag, int Rights, uint Id)> entries)
    {
        var bytes = Encode(entries);
        return Libc.SetAttribute(path, Attribute, bytes, bytes.Length, 0) == 0;
    }

    /// <summary>Returns a file's ACL entries; empty if it has only ordinary permission bits.</summary>
    public static List<(int Tag, int Rights, uint Id)> ReadEntries(string path)
    {
        var bytes = new byte[MaxBytes];
        var length = Libc.GetAttribute(path, Attribute, bytes, bytes.Length);
        List<(int, int, uint)> entries = [];
        for (var at = HeaderBytes; at + EntryBytes <= length; at += EntryBytes)
            entries.Add((bytes[at], bytes[at + 2], BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(at + 4))));
        return entries;
    }

    private static List<(int Tag, int Rights, uint Id)> FromMode(UnixFileMode mode) =>
    [
        (Owner, (int)mode >> 6 & AllRights, NoId), (OwningGroup, (int)mode >> 3 & AllRights, NoId),
        (Mask, (int)mode >> 3 & AllRights, NoId), (Other, (int)mode & AllRights, NoId),
    ];

    private static List<(int Tag, int Rights, uint Id)> Extend(
        List<(int Tag, int Rights, uint Id)> entries, uint user, int rights)
    {
        var mask = entries.Find(entry => entry.Tag == Mask).Rights;
        var own = entries.Find(entry => entry.Tag == NamedUser && entry.Id == user);
        return
        [
            .. entries.Where(entry => entry != own).Select(entry => entry.Tag switch
            {
                Owner or Other => entry,
                Mask => entry with { Rights = mask | rights },
                // The wider mask must not enable rights that the old one withheld.
                _ => entry with { Rights = entry.Rights & ~(rights & ~mask) },
            }).Append((Tag: NamedUser, Rights: own.Rights | rights, Id: user))
                .OrderBy(entry => (entry.Tag, entry.Id)),
        ];
    }

    private static byte[] Encode(List<(int Tag, int Rights, uint Id)> entries)
    {
        var bytes = new byte[HeaderBytes + entries.Count * EntryBytes];
        bytes[0] = Version;
        foreach (var (index, (tag, rights, id)) in entries.Index())
        {
            var entry = bytes.AsSpan(HeaderBytes + index * EntryBytes);
            (entry[0], entry[2]) = ((byte)tag, (byte)rights);
            BinaryPrimitives.WriteUInt32LittleEndian(entry[4..], id);
        }
        return bytes;
    }
}
