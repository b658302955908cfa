using System.Security.Cryptography;

namespace WeightSwarm.Web.Http;

/// <summary>A salted PBKDF2-HMAC-SHA256 hash of a password. Creating and checking one is slow. Immutable.</summary>
internal sealed class PasswordHash
{
    private const string Algorithm = "pbkdf2-sha256";
    private const int Iterations = 600_000, MaxIterations = 10_000_000, SaltBytes = 16, HashBytes = 32;

    private readonly int _iterations;
    private readonly byte[] _salt, _hash;

    private PasswordHash(int iterations, byte[] salt, byte[] hash) =>
        (_iterations, _salt, _hash) = (iterations, salt, hash);

    public static PasswordHash Create(string password)
    {
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        return new PasswordHash(Iterations, salt, Derive(password, salt, Iterations));
    }

    /// <summary>Parses the result of <see cref="ToString"/>; returns null if the text is damaged.</summary>
    public static PasswordHash? Parse(string text) =>
        text.Split(' ') is [Algorithm, var count, { Length: 2 * SaltBytes } salt, { Length: 2 * HashBytes } hash]
        && int.TryParse(count, CultureInfo.InvariantCulture, out var iterations)
        && iterations is > 0 and <= MaxIterations && (salt + hash).All(char.IsAsciiHexDigit)
            ? new PasswordHash(iterations, Convert.FromHexString(salt), Convert.FromHexString(hash)) : null;

    public bool Matches(string password) =>
        CryptographicOperations.FixedTimeEquals(_hash, Derive(password, _salt, _iterations));

    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"{Algorithm} {_iterations} {Convert.ToHexStringLower(_salt)} {Convert.ToHexStringLower(_hash)}");

    private static byte[] Derive(string password, byte[] salt, int iterations) => Rfc2898DeriveBytes.Pbkdf2(
        Encoding.UTF8.GetBytes(password), salt, iterations, HashAlgorithmName.SHA256, HashBytes);
}
