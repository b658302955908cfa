using System.Buffers.Binary;
using System.Security.Cryptography;
using BenchmarkDotNet.Attributes;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Benchmarks;

/// <summary>
/// Cost of scoring one candidate for one slice, compared with naive implementations. Target: at most 40 ns.
/// </summary>
[Config(typeof(ShortInProcess))]
public class CandidateBenchmarks
{
    private const int Candidates = 10_000;
    private const ulong Group = 0x1234_5678_9ABC_DEF0;
    private readonly ulong[] _digests = new ulong[Candidates], _weights = new ulong[Candidates];
    private readonly ulong[] _scores = new ulong[Candidates];
    private readonly int[] _places = new int[Candidates];
    private readonly bool[] _eligible = new bool[Candidates];
    private readonly byte[][] _ids = new byte[Candidates][];

    [GlobalSetup]
    public void Setup()
    {
        for (var i = 0; i < Candidates; i++)
        {
            var id = PlannerBenchmarks.CreateId(i);
            (_digests[i], _places[i], _eligible[i]) = (RendezvousHashing.ComputeNodeDigest(id), i, true);
            _weights[i] = RendezvousHashing.GetWeight((long)(i + 1) << 30);
            _ids[i] = id.Hash.ToArray();
        }
    }

    /// <summary>The daemon's implementation: integer arithmetic, so that all machines get identical results.</summary>
    [Benchmark(Baseline = true, OperationsPerInvoke = Candidates)]
    public ulong Score()
    {
        var min = ulong.MaxValue;
        for (var i = 0; i < _digests.Length; i++)
            min = Math.Min(min, RendezvousHashing.ComputeScore(Group, _digests[i], _weights[i]));
        return min;
    }

    /// <summary>Scores all candidates and computes one node's rank.</summary>
    [Benchmark(OperationsPerInvoke = Candidates)]
    public int ScoreAndRank()
    {
        for (var i = 0; i < _digests.Length; i++)
            _scores[i] = RendezvousHashing.ComputeScore(Group, _digests[i], _weights[i]);
        return RendezvousHashing.GetRank(_scores[77], 77, _scores, _places, _eligible);
    }

    /// <summary>Uses the library's logarithm, whose last bit may differ between machines.</summary>
    [Benchmark(OperationsPerInvoke = Candidates)]
    public double ScoreInFloatingPoint()
    {
        var min = double.MaxValue;
        for (var i = 0; i < _digests.Length; i++)
        {
            var uniform = (RendezvousHashing.Draw(Group, _digests[i]) + 1.0) / 18446744073709551616.0;
            min = Math.Min(min, -Math.Log2(uniform) / _weights[i]);
        }
        return min;
    }

    /// <summary>Computes a cryptographic hash for every candidate.</summary>
    [Benchmark(OperationsPerInvoke = Candidates)]
    public double ScoreBySha256()
    {
        Span<byte> input = stackalloc byte[40], hash = stackalloc byte[32];
        BinaryPrimitives.WriteUInt64BigEndian(input, Group);
        var min = double.MaxValue;
        for (var i = 0; i < _ids.Length; i++)
        {
            _ids[i].CopyTo(input[8..]);
            SHA256.HashData(input, hash);
            var uniform = (BinaryPrimitives.ReadUInt64BigEndian(hash) + 1.0) / 18446744073709551616.0;
            min = Math.Min(min, -Math.Log2(uniform) / _weights[i]);
        }
        return min;
    }
}
