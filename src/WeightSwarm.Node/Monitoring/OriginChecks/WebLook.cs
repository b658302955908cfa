using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.OriginChecks;

/// <summary>Fetches the first piece of a model's largest file from a plain web server and verifies its hash.</summary>
internal sealed class WebLook(OriginBook origins, Clock clock)
{
    private const int BufferBytes = 64 << 10;

    /// <summary>Returns the origin's state, as far as one piece can show it.</summary>
    public async Task<OriginSight> LookAsync(Origin origin, Metainfo metainfo, CancellationToken cancellation)
    {
        var file = metainfo.Files.MaxBy(file => file.Bytes)!;
        return (await FetchAsync(origin, metainfo, file, cancellation))?.Fault switch
        {
            null => new OriginSight(OriginState.There),
            OriginFault.Gone => new OriginSight(OriginState.Gone),
            OriginFault.Refused => new OriginSight(OriginState.Gated),
            OriginFault.NotTheFile or OriginFault.WrongBytes => new OriginSight(OriginState.Replaced, file.Path),
            OriginFault.NotAllowed => new OriginSight(OriginState.Unknown),
            _ => new OriginSight(OriginState.Unreachable),
        };
    }

    private async Task<OriginTrouble?> FetchAsync(
        Origin origin, Metainfo metainfo, MetainfoFile file, CancellationToken cancellation)
    {
        using var client = new OriginClient(() => origins.Rule);
        var (answer, refusal) = await new RangeSource(client, clock).OpenAsync(
            new OriginFiles(origin, _ => (file.Path, file.Bytes)), file: 0,
            new ByteRange(0, Math.Min(file.Bytes, metainfo.PieceLength) - 1), origins.Pace, cancellation);
        using (answer)
        {
            if (answer is null || !metainfo.IsHybrid) return refusal;
            using var witness = new PieceWitness(metainfo, file, offset: 0);
            for (var buffer = new byte[BufferBytes]; witness.Offset <= answer.Last;)
            {
                var wanted = buffer.AsMemory(0, (int)Math.Min(BufferBytes, answer.Last + 1 - witness.Offset));
                var (read, trouble) = await answer.ReadAsync(wanted, origins.Pace, clock, cancellation);
                if (trouble is not null) return trouble;
                witness.See(buffer.AsSpan(0, read));
            }
            return witness.Bad is null
                ? null : new OriginTrouble(OriginFault.WrongBytes, "the server returned different data");
        }
    }
}
