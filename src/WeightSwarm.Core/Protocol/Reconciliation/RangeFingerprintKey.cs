using System.Security.Cryptography;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>
/// The per-session key with which two nodes hash their sets of record ids to find out whether they differ. A set's hash
/// (fingerprint) combines its size with the product of (z + low + y * high) modulo 2^127 - 1. Here y and z are the key,
/// and low and high are the halves of each id (Lipton, Fingerprinting sets, 1989).
/// </summary>
/// <remarks>
/// Caching sums of hashes in the index would be insecure: that needs a long-lived key, and peers that know the key
/// could search for ids that make two sets collide (Wagner, A generalized birthday problem, 2002). Here y and z come
/// from a salt that the initiator picks for one session and reveals to one peer, after the records exist. Different
/// sets give different polynomials in y and z, because factorisation is unique. They therefore agree at a random point
/// with probability at most n / 2^127 (Schwartz-Zippel), however the ids were chosen. The 12 bytes sent collide with
/// probability 2^-96, and the next session uses a new salt. The cost is one scan of the range per session, at a few
/// nanoseconds per item; a salted SHA-256 would take hundreds.
/// </remarks>
internal sealed class RangeFingerprintKey
{
    public const int SaltSize = 16;

    private RangeFingerprintKey(Hash256 seed) => (Y, Z) = (Mersenne127.Reduce(seed.High), Mersenne127.Reduce(seed.Low));

    private RangeFingerprintKey(UInt128 salt) => (Y, IsTrusting) = (salt, true);

    internal UInt128 Y { get; }

    internal UInt128 Z { get; }

    /// <summary>
    /// Whether a set of records is fingerprinted by the cached sum of its ids instead of by a scan. This is fast, but
    /// an attacker could craft ids that collide, so it is only for nodes that all run in one process.
    /// </summary>
    internal bool IsTrusting { get; }

    /// <summary>
    /// Derives a key for fast, forgeable fingerprints from a 16-byte salt; see <see cref="IsTrusting"/>.
    /// </summary>
    public static RangeFingerprintKey CreateTrusting(ReadOnlySpan<byte> salt)
    {
        CheckSize(salt);
        return new RangeFingerprintKey(System.Buffers.Binary.BinaryPrimitives.ReadUInt128LittleEndian(salt));
    }

    /// <summary>Derives the key from a salt, which must be 16 bytes long.</summary>
    public static RangeFingerprintKey From(ReadOnlySpan<byte> salt)
    {
        CheckSize(salt);
        return new RangeFingerprintKey(Hash256.Compute([.. "weightswarm/reconcile/1\0"u8, .. salt]));
    }

    /// <summary>
    /// Derives a session's salt, which is unpredictable without the secret: at least 32 private random bytes, obtained
    /// from the operating system at startup. A session number must never be reused with the same secret.
    /// </summary>
    public static byte[] DeriveSalt(ReadOnlySpan<byte> secret, ulong session)
    {
        if (secret.Length < 32)
            throw new ArgumentException($"the secret must have at least 32 bytes, not {secret.Length}", nameof(secret));
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt64LittleEndian(number, session);
        return HMACSHA256.HashData(secret, number)[..SaltSize];
    }

    private static void CheckSize(ReadOnlySpan<byte> salt)
    {
        if (salt.Length != SaltSize)
            throw new ArgumentException($"the salt must have 16 bytes, not {salt.Length}", nameof(salt));
    }
}
