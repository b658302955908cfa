using System.Security.Cryptography;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// The private key of a node, the network's founder or a curator (who may add models). ECDSA over P-256, stored as
/// PKCS#8 in PEM (RFC 7468) and readable only by its owner. Thread-safe.
/// </summary>
public sealed class NodeKey : ISigner, IDisposable
{
    private const string P256 = "1.2.840.10045.3.1.7";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly ECDsa _key;
    private readonly Lock _lock = new();

    private NodeKey(ECDsa key)
    {
        _key = key;
        PublicKey = key.ExportSubjectPublicKeyInfo();
        Id = NodeId.FromPublicKey(PublicKey);
    }

    /// <inheritdoc/>
    public byte[] PublicKey { get; }

    /// <summary>SHA-256 of <see cref="PublicKey"/>. For a founder's key, this is the network id.</summary>
    public NodeId Id { get; }

    /// <summary>Whether <see cref="LoadOrCreate"/> has just created the key.</summary>
    internal bool IsNew { get; private set; }

    /// <summary>
    /// Returns whether a default that upgraded nodes do not get applies to this one, and marks a new node for it. The
    /// mark is the id, so that an older node's key does not inherit the default from a new installation.
    /// </summary>
    internal bool TakesNewDefault(StoredValue<string?> mark)
    {
        if (IsNew) mark.Save($"{Id}");
        return mark.Get() == $"{Id}";
    }

    /// <summary>Generates a key without saving it.</summary>
    internal static NodeKey Generate() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    /// <summary>Reads the key at <paramref name="path"/>, or creates it if it does not exist.</summary>
    /// <exception cref="DaemonSetupException">See <see cref="Load"/>.</exception>
    internal static NodeKey LoadOrCreate(string path, Func<NodeKey>? generate = null)
    {
        if (FileMetadata.Read(path) is not null) return Load(path);
        var key = generate is null ? Generate() : generate();
        key.Save(path);
        key.IsNew = true;
        return key;
    }

    /// <summary>Reads the key at <paramref name="path"/>.</summary>
    /// <exception cref="DaemonSetupException">The key is missing, unreadable, or not a P-256 key.</exception>
    internal static NodeKey Load(string path)
    {
        var key = ECDsa.Create();
        try
        {
            key.ImportFromPem(BoundedFileReader.ReadText(path, maxChars: 64 << 10));
            if (key.ExportParameters(includePrivateParameters: true).Curve.Oid.Value == P256) return new NodeKey(key);
            throw new CryptographicException("the curve is not P-256");
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or PlatformNotSupportedException)
        {
            key.Dispose();
            throw new DaemonSetupException(
                $"the key {path} is not a P-256 private key in PKCS#8 PEM ({e.Message}): restore it from a backup, " +
                "or move it away to start with a new identity", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            key.Dispose();
            throw new DaemonSetupException($"the key {path} cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Writes the key with mode 0600, atomically and durably; the folder must exist.</summary>
    /// <exception cref="IOException">The file already exists, or the write failed.</exception>
    internal void Save(string path)
    {
        var pem = Encoding.ASCII.GetBytes(_key.ExportPkcs8PrivateKeyPem() + "\n");
        AtomicFile.Write(path, pem, OwnerOnly, replace: false);
        CryptographicOperations.ZeroMemory(pem);
    }

    /// <summary>Signs the SHA-256 of the data. Returns 64 bytes: r | s (IEEE P1363).</summary>
    public byte[] Sign(ReadOnlySpan<byte> data)
    {
        const DSASignatureFormat p1363 = DSASignatureFormat.IeeeP1363FixedFieldConcatenation;
        lock (_lock) return _key.SignData(data, HashAlgorithmName.SHA256, p1363);
    }

    /// <summary>
    /// Derives the key that signs a network's published site. The founder's own key cannot: any signature reveals the
    /// public key, whose hash lets anyone join. A derived key needs no backup of its own.
    /// </summary>
    internal NodeKey DeriveSiteKey(NetworkId network) =>
        FromSecret(DeriveSecret(network.Hash.ToArray(), "weightswarm site/1"u8));

    /// <summary>Turns 32 secret bytes into a key, and erases them.</summary>
    internal static NodeKey FromSecret(byte[] scalar)
    {
        try
        {
            // Keeps the scalar below the order of the curve.
            scalar[0] &= 0x7F;
            return new NodeKey(ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar }));
        }
        finally
        {
            CryptographicOperations.ZeroMemory(scalar);
        }
    }

    /// <summary>Derives 32 secret bytes for one purpose with HKDF-SHA256. They reveal nothing about the key.</summary>
    internal byte[] DeriveSecret(ReadOnlySpan<byte> salt, ReadOnlySpan<byte> purpose)
    {
        var secret = Use(key => key.ExportParameters(includePrivateParameters: true).D!);
        var derived = new byte[secret.Length];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, derived, salt, purpose);
        CryptographicOperations.ZeroMemory(secret);
        return derived;
    }

    /// <summary>Runs a function with exclusive access to the key.</summary>
    internal T Use<T>(Func<ECDsa, T> work)
    {
        lock (_lock) return work(_key);
    }

    /// <inheritdoc/>
    public void Dispose() => _key.Dispose();
}
