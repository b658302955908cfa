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
}
