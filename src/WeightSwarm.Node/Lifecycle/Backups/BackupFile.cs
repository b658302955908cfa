using System.Security.Cryptography;
using Google.Protobuf;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Backups;

/// <summary>A private key in PKCS#8 PEM, and the id that it signs as.</summary>
public sealed record BackedUpKey(NodeId Id, string Pem);

/// <summary>
/// The contents of a backup. The file has a header line with the number of keys, the node's key and any founder's keys
/// in PEM, and a last PEM block with the SHA-256 and the bytes of a <see cref="V1.NodeBackup"/>.
/// </summary>
/// <param name="Keys">At least one, the node's first.</param>
/// <param name="Node">Null if the file has only keys, as those of version 0.3 do.</param>
public sealed record BackupFile(IReadOnlyList<BackedUpKey> Keys, V1.NodeBackup? Node)
{
    internal const string Header = "WeightSwarm keys: ";

    private const string NodeLabel = "WEIGHTSWARM NODE";
    private const string NodeStart = $"-----BEGIN {NodeLabel}";
    private const int MaxChars = 512 << 20;

    /// <summary>The id of the node that was backed up.</summary>
    public NodeId NodeId => Keys[0].Id;

    /// <summary>Reads and verifies a backup from a file or a pipe.</summary>
    /// <exception cref="CommandException">The file is damaged, or is not a backup.</exception>
    public static BackupFile Read(string path) => Read(path, ReadText(path));

    /// <summary>Reads a file or a pipe; empty if it is too large for a backup.</summary>
    public static string ReadText(string path) => BoundedFileReader.ReadText(path, MaxChars, mayWait: true) ?? "";

    /// <summary>Verifies the text that was read from a path.</summary>
    /// <exception cref="CommandException">The text is damaged, or is not a node's backup.</exception>
    public static BackupFile Read(string path, string text)
    {
        if (FounderKeyFile.Parse(text) is not null)
            throw new CommandException(
                ErrorCode.BadBackup, $"{path} has only a founder's key, not a node: use the node's own backup");
        if (Parse(text) is { } backup) return backup;
        var problem = $"{path} is damaged, or is not a file from `weightswarm keys backup`: use another copy";
        if (Parse(text.Split(NodeStart, 2)[0]) is not null)
            problem += $". Its keys are intact. To restore only them, delete everything from the line '{NodeStart}' on";
        throw new CommandException(ErrorCode.BadBackup, problem);
    }

    /// <summary>Returns null unless the path is a readable file with an intact backup.</summary>
    public static BackupFile? TryRead(string path) => Parse(ReadIfBackup(path));

    /// <summary>
    /// Atomically writes a file with mode 0600, for the user <paramref name="owner"/> if given. It replaces only a
    /// backup that this one supersedes.
    /// </summary>
    /// <exception cref="CommandException">Something else is at that path.</exception>
    /// <exception cref="IOException">The write failed.</exception>
    public void Write(string path, uint? owner)
    {
        var exists = FileMetadata.Read(path) is not null;
        if (exists && ExplainNotReplaceable(path) is { } reason)
            throw new CommandException(
                ErrorCode.Exists,
                $"{path} exists and was kept, because {reason}. To use another name: " +
                $"`weightswarm keys backup {ShellQuoting.Quote(FindOtherName(path))}`");
        WritePrivate(path, Format(), owner, replace: exists);
    }

    internal static void WritePrivate(string path, string text, uint? owner, bool replace)
    {
        var mode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        AtomicFile.Write(path, Encoding.ASCII.GetBytes(text), mode, replace, file =>
        {
            // This fails on FAT, whose owner is a mount option.
            if (owner is { } user) _ = LinuxFileSyscalls.ChangeOwner(file, user, FileOwner.SameGroup);
        });
    }

    /// <summary>Says why this backup cannot take the place of another; null if it can.</summary>
    public string? DescribeLoss(BackupFile other)
    {
        if (other.NodeId != NodeId) return $"it is the backup of another node, {other.NodeId.ShortId}";
        if (other.Keys.ExceptBy(Keys.Select(key => key.Id), key => key.Id).Any())
            return "it has a founder's key that this node lacks";
        return other.Node is not null && Node is null
            ? "it has the network and the settings, which cannot be read from this node now" : null;
    }

    /// <summary>Returns null if any part of the text is damaged or missing.</summary>
    internal static BackupFile? Parse(string text)
    {
        List<BackedUpKey> keys = [];
        V1.NodeBackup? node = null;
        try
        {
            for (var rest = text.AsSpan(); PemEncoding.TryFind(rest, out var pem); rest = rest[pem.Location.End..])
                if (rest[pem.Label].SequenceEqual(NodeLabel)) node = ParseNode(rest[pem.Base64Data]);
                else keys.Add(ParseKey(rest[pem.Location]));
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or PlatformNotSupportedException
            || ProtobufErrors.IsMalformed(e))
        {
            return null;
        }
        if (node is null && text.Contains(NodeLabel, StringComparison.Ordinal)) return null;
        var header = text.Split('\n', 2)[0].TrimEnd();
        return keys.Count > 0 && header == $"{Header}{keys.Count}" ? new BackupFile(keys, node) : null;
    }

    internal string Format()
    {
        var keys = $"{Header}{Keys.Count}\n{string.Join('\n', Keys.Select(key => key.Pem))}\n";
        if (Node?.ToByteArray() is not { } bytes) return keys;
        return $"{keys}{PemEncoding.WriteString(NodeLabel, [.. SHA256.HashData(bytes), .. bytes])}\n";
    }

    private string? ExplainNotReplaceable(string path)
    {
        var text = ReadIfBackup(path);
        return (Parse(text) ?? Parse(text.Split(NodeStart, 2)[0])) is { } old
            ? DescribeLoss(old) : "it is not a backup that this user can read";
    }

    private string FindOtherName(string path)
    {
        var start = Path.Combine(Path.GetDirectoryName(path)!, $"weightswarm-backup-{NodeId.ShortId}");
        for (var number = 1; ; number++)
        {
            var other = number == 1 ? $"{start}.key" : $"{start}-{number}.key";
            if (FileMetadata.Read(other) is null || ExplainNotReplaceable(other) is null) return other;
        }
    }

    // Anything else may be huge, so only its start is read.
    private static string ReadIfBackup(string path)
    {
        var isBackup = FileMetadata.Read(path) is { Kind: FileKind.File }
            && Encoding.ASCII.GetString(BoundedFileReader.ReadStart(path, Header.Length)) == Header;
        return isBackup ? Encoding.ASCII.GetString(BoundedFileReader.TryRead(path, MaxChars) ?? []) : "";
    }

    private static BackedUpKey ParseKey(ReadOnlySpan<char> pem)
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(pem);
        return new(NodeId.FromPublicKey(key.ExportSubjectPublicKeyInfo()), key.ExportPkcs8PrivateKeyPem());
    }

    private static V1.NodeBackup? ParseNode(ReadOnlySpan<char> base64)
    {
        var block = Convert.FromBase64String(base64.ToString());
        var bytes = block.AsSpan(Hash256.Size);
        return block.AsSpan().StartsWith(SHA256.HashData(bytes)) ? V1.NodeBackup.Parser.ParseFrom(bytes) : null;
    }
}
