using System.IO.Compression;

namespace WeightSwarm.Tests.Formats.Files;

/// <summary>Builds ZIP archives like those written by torch.save.</summary>
internal static class ZipBytes
{
    /// <summary>Builds an archive that contains a pickle of tensors.</summary>
    public static byte[] Archive(bool deflated) =>
        Archive(
            deflated, ("m/data.pkl", WeightBytes.TorchPickle()), ("m/data/0", new byte[100]),
            ("m/version", [(byte)'3']));

    public static byte[] Archive(bool deflated, params (string Name, byte[] Content)[] members)
    {
        var level = deflated ? CompressionLevel.Optimal : CompressionLevel.NoCompression;
        using var bytes = new MemoryStream();
        using (var zip = new ZipArchive(bytes, ZipArchiveMode.Create, leaveOpen: true))
            foreach (var (name, content) in members)
                using (var stream = zip.CreateEntry(name, level).Open())
                    stream.Write(content);
        return bytes.ToArray();
    }

    /// <summary>Sets the CRC-32 in each local header and directory entry to zero.</summary>
    public static byte[] WithoutChecksums(byte[] archive)
    {
        for (var at = 0; at < archive.Length; at++)
            if (archive.AsSpan(at).StartsWith("PK\u0003\u0004"u8)) archive.AsSpan(at + 14, 4).Clear();
            else if (archive.AsSpan(at).StartsWith("PK\u0001\u0002"u8)) archive.AsSpan(at + 16, 4).Clear();
        return archive;
    }
}
