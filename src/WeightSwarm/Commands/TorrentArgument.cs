using Google.Protobuf;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.V1;
using FileInfo = System.IO.FileInfo;

namespace WeightSwarm.Cli.Commands;

/// <summary>Arguments of <c>add</c> that are torrents: a magnet link, or a path to a .torrent.</summary>
internal static class TorrentArgument
{
    private const string Ending = ".torrent";

    // The daemon takes no larger request.
    private const long MaxBytes = 63 << 20;

    /// <exception cref="CliException">It is too large.</exception>
    public static bool IsOne(string argument) => TorrentKinds.IsMagnet(argument) || Read(argument) is not null;

    public static TorrentSource Of(string argument) => TorrentKinds.IsMagnet(argument)
        ? new TorrentSource { Magnet = argument }
        : new TorrentSource { Metainfo = ByteString.CopyFrom(Read(argument)) };

    /// <summary>Null where it is no file with a torrent: whatever else exists is a model.</summary>
    private static byte[]? Read(string path)
    {
        if (!path.EndsWith(Ending, StringComparison.OrdinalIgnoreCase) || !File.Exists(path)) return null;
        if (new FileInfo(path).Length > MaxBytes)
            throw new CliException(
                ExitCode.Usage, "usage", $"'{path}' is larger than 63 MiB: give the torrent's magnet link instead");
        try
        {
            var bytes = File.ReadAllBytes(path);
            return TorrentKinds.IsTorrent(bytes) ? bytes : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
