using Google.Protobuf;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using FileInfo = System.IO.FileInfo;

namespace WeightSwarm.Cli.Commands;

/// <summary>Recognises torrent arguments of <c>add</c>: a magnet link or the path of a .torrent file.</summary>
internal static class TorrentArgument
{
    private const string Extension = ".torrent";

    // The daemon's request size limit.
    private const long MaxBytes = 63 << 20;

    /// <exception cref="CommandException">The file is too large.</exception>
    public static bool IsTorrent(string argument) =>
        TorrentOrMagnetDetector.IsMagnet(argument) || TryReadTorrent(argument) is not null;

    public static TorrentSource ToSource(string argument) => TorrentOrMagnetDetector.IsMagnet(argument)
        ? new TorrentSource { Magnet = argument }
        : new TorrentSource { Metainfo = ByteString.CopyFrom(TryReadTorrent(argument)) };

    /// <summary>Reads a .torrent file. Returns null for any other path, which is then treated as a model.</summary>
    private static byte[]? TryReadTorrent(string path)
    {
        if (!path.EndsWith(Extension, StringComparison.OrdinalIgnoreCase) || !File.Exists(path)) return null;
        if (new FileInfo(path).Length > MaxBytes)
            throw CommandException.Usage($"'{path}' is larger than 63 MiB: use the torrent's magnet link instead");
        return BoundedFileReader.TryRead(path, MaxBytes) is { } bytes && TorrentOrMagnetDetector.IsTorrent(bytes)
            ? bytes : null;
    }
}
