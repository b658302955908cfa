using System.Security.Cryptography;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Provenance;

/// <summary>Computes git object ids, the SHA-1 of an object's type, length and content (git-hash-object(1)).</summary>
public static class GitObject
{
    /// <summary>Maximum size of a file stored directly in git. Model hosts require Git LFS for larger ones.</summary>
    public const long MaxBlobBytes = 100 << 20;

    /// <summary>Maximum size of a Git LFS pointer.</summary>
    public const int MaxLfsPointerBytes = 1024;

    /// <summary>Computes the id of a commit, tree or blob as 40 hexadecimal digits.</summary>
    public static string ComputeId(string type, ReadOnlySpan<byte> content)
    {
        using var hash = StartHash(type, content.Length);
        hash.AppendData(content);
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>Computes a blob's id from a stream of its entire content and the content's length.</summary>
    public static string ComputeBlobId(Stream content, long bytes)
    {
        using var hash = StartHash("blob", bytes);
        var block = new byte[128 << 10];
        while (content.Read(block) is var read and > 0) hash.AppendData(block.AsSpan(0, read));
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>Returns the header that precedes an object's content when it is hashed or stored.</summary>
    public static byte[] CreateHeader(string type, long bytes) =>
        Encoding.ASCII.GetBytes(FormattableString.Invariant($"{type} {bytes}\0"));

    /// <summary>Returns the Git LFS pointer for a file with the given SHA-256 and size.</summary>
    public static byte[] CreateLfsPointer(Hash256 sha256, long bytes) =>
        Encoding.ASCII.GetBytes(FormattableString.Invariant(
        $"version https://git-lfs.github.com/spec/v1\noid sha256:{sha256}\nsize {bytes}\n"));

    /// <summary>Starts the id of an object of that size. The caller appends the content.</summary>
    public static IncrementalHash StartHash(string type, long bytes)
    {
        var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA1);
        hash.AppendData(CreateHeader(type, bytes));
        return hash;
    }

    /// <summary>Whether a file that starts with these bytes is a Git LFS pointer, also of an older client.</summary>
    public static bool IsLfsPointer(ReadOnlySpan<byte> head) =>
        head.StartsWith("version https://git-lfs.github.com/spec/"u8)
        || head.StartsWith("version https://hawser.github.com/spec/"u8)
        || head.StartsWith("version http://git-media.io/v/"u8);
}
