using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.OriginChecks;

/// <summary>Fetches the first piece of a model's largest file from a plain web server and verifies its hash.</summary>
internal sealed class DownloadUrlChecker(OriginRegistry origins, Clock clock)
{
    private const int BufferBytes = 64 << 10;

    public async Task<OriginProbeResult> ProbeAsync(
        OriginUrl origin, Metainfo metainfo, CancellationToken cancellation)
    {
        var file = metainfo.Files.MaxBy(file => file.Bytes)!;
        return (await FetchAsync(origin, metainfo, file, cancellation))?.Kind switch
        {
            null => new OriginProbeResult(OriginStatus.There),
            OriginErrorKind.Gone => new OriginProbeResult(OriginStatus.Gone),
            OriginErrorKind.Refused => new OriginProbeResult(OriginStatus.Gated),
            OriginErrorKind.WrongContent or OriginErrorKind.WrongBytes =>
                new OriginProbeResult(OriginStatus.Replaced, file.Path),
            OriginErrorKind.NotAllowed => new OriginProbeResult(OriginStatus.Unknown),
            _ => new OriginProbeResult(OriginStatus.Unreachable),
        };
    }

    private async Task<OriginError?> FetchAsync(
        OriginUrl origin, Metainfo metainfo, MetainfoFileEntry file, CancellationToken cancellation)
    {
        using var client = origins.CreateClient();
        var (response, error) = await new HttpRangeDownloader(client, clock).OpenAsync(
            new OriginFileUrls(origin, _ => (file.Path, file.Bytes)), file: 0,
            new ByteRange(0, Math.Min(file.Bytes, metainfo.PieceLength) - 1), origins.Timings, cancellation);
        using var owned = response;
        if (response is null || !metainfo.IsHybrid) return error;
        using var verifier = new StreamingPieceVerifier(metainfo, file, offset: 0);
        for (var buffer = new byte[BufferBytes]; verifier.Offset <= response.Last;)
        {
            var wanted = buffer.AsMemory(0, (int)Math.Min(BufferBytes, response.Last + 1 - verifier.Offset));
            var (read, readError) = await response.ReadAsync(wanted, origins.Timings, clock, cancellation);
            if (readError is not null) return readError;
            verifier.Append(buffer.AsSpan(0, read));
        }
        return verifier.BadPiece is null
            ? null : new OriginError(
                OriginErrorKind.WrongBytes, "the server's data does not match the model's hashes");
    }
}
