using System.Security.Cryptography;
using System.Text;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Provenance;

/// <summary>
/// How git names things: an object is called by the SHA-1 of its type, its length and its bytes. See
/// git-hash-object(1).
/// </summary>
public static class GitObject
{
    /// <summary>The longest file that a repository keeps itself; hubs want larger ones beside it.</summary>
    public const long MaxBlobBytes = 100 << 20;

    /// <summary>The id of a commit, tree or blob: 40 hexadecimal digits.</summary>
    public static string IdOf(string type, ReadOnlySpan<byte> content)
    {
        using var hash = Begin(type, content.Length);
        hash.AppendData(content);
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>The id of a file whose bytes come in parts.</summary>
    /// <param name="content">From its begin to its end.</param>
    /// <param name="bytes">Its length, which is hashed first.</param>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static string IdOfBlob(Stream content, long bytes)
    {
        using var hash = Begin("blob", bytes);
        var block = new byte[128 << 10];
        while (content.Read(block) is var read and > 0) hash.AppendData(block.AsSpan(0, read));
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>What precedes an object's bytes when it is hashed or stored.</summary>
    public static byte[] HeaderOf(string type, long bytes) =>
        Encoding.ASCII.GetBytes(FormattableString.Invariant($"{type} {bytes}\0"));

    /// <summary>
    /// What a repository keeps in place of a large file: a text with its SHA-256 and its size, as Git LFS writes it.
    /// </summary>
    public static byte[] PointerTo(Hash256 sha256, long bytes) => Encoding.ASCII.GetBytes(FormattableString.Invariant(
        $"version https://git-lfs.github.com/spec/v1\noid sha256:{sha256}\nsize {bytes}\n"));

    private static IncrementalHash Begin(string type, long bytes)
    {
        var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA1);
        hash.AppendData(HeaderOf(type, bytes));
        return hash;
    }
}
