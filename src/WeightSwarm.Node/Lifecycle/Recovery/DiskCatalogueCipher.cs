using System.Security.Cryptography;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Encrypts the catalogue on a donated disk with a secret derived from the node's key, because the catalogue reveals
/// the network's id, with which a finder of the disk could join. The file is a nonce, a tag and AES-256-GCM text.
/// </summary>
internal sealed class DiskCatalogueCipher(NodeKey key)
{
    private const int NonceBytes = 12, TagBytes = 16, HeaderBytes = NonceBytes + TagBytes;

    public byte[] Encrypt(byte[] plain)
    {
        using var aes = CreateAes();
        var file = new byte[HeaderBytes + plain.Length];
        RandomNumberGenerator.Fill(file.AsSpan(0, NonceBytes));
        aes.Encrypt(file.AsSpan(0, NonceBytes), plain, file.AsSpan(HeaderBytes), file.AsSpan(NonceBytes, TagBytes));
        return file;
    }

    /// <summary>Returns null if the file is damaged, or another node wrote it.</summary>
    public byte[]? Decrypt(byte[] file)
    {
        if (file.Length < HeaderBytes) return null;
        using var aes = CreateAes();
        var plain = new byte[file.Length - HeaderBytes];
        try
        {
            aes.Decrypt(file.AsSpan(0, NonceBytes), file.AsSpan(HeaderBytes), file.AsSpan(NonceBytes, TagBytes), plain);
            return plain;
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private AesGcm CreateAes() => new(key.DeriveSecret([], "weightswarm disk catalogue/1"u8), TagBytes);
}
