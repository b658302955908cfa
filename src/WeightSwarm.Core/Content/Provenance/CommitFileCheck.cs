using System.Security.Cryptography;

namespace WeightSwarm.Core.Content.Provenance;

/// <summary>How a file's contents relate to its Git commit.</summary>
public enum CommitFileStatus
{
    /// <summary>The contents have not been read.</summary>
    Unchecked,
    /// <summary>The contents are the commit's.</summary>
    Verified,
    /// <summary>The file is the Git LFS pointer that the commit stores, instead of the file it points to.</summary>
    LfsPointer,
    /// <summary>The commit has other contents, or no such file.</summary>
    Mismatch,
}

/// <summary>Compares one file's contents with its commit, whether they come from a disk or are being sent.</summary>
public sealed class CommitFileCheck(CommitFileMatch expected) : IDisposable
{
    private readonly IncrementalHash _hash = expected.IsPointer
        ? IncrementalHash.CreateHash(HashAlgorithmName.SHA256) : GitObject.StartHash("blob", expected.File.Bytes);
    private readonly List<byte> _smallContent = [];

    /// <summary>Adds the file's next bytes.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        _hash.AppendData(bytes);
        if (!expected.IsPointer && expected.File.Bytes <= GitObject.MaxLfsPointerBytes) _smallContent.AddRange(bytes);
    }

    /// <summary>Returns the result, once the whole file has been appended.</summary>
    public CommitFileStatus Finish()
    {
        var wanted = expected.IsPointer ? expected.File.Sha256.ToString() : expected.Id;
        if (Convert.ToHexStringLower(_hash.GetHashAndReset()) != wanted) return CommitFileStatus.Mismatch;
        return GitObject.IsLfsPointer([.. _smallContent]) ? CommitFileStatus.LfsPointer : CommitFileStatus.Verified;
    }

    /// <inheritdoc/>
    public void Dispose() => _hash.Dispose();
}
