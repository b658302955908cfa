namespace WeightSwarm.Benchmarks.Speed;

/// <summary>The result of one leecher's download.</summary>
/// <param name="Rival">Client name.</param>
/// <param name="Round">Round number, starting at 1.</param>
/// <param name="Bytes">Bytes fetched; all of them written to the files unless the transfer was cut off.</param>
/// <param name="Seconds">Time since the leecher learned of a seeder.</param>
/// <param name="CpuSeconds">CPU time of the leecher and the seeders during the transfer.</param>
/// <param name="Cut">Whether the transfer was stopped at the time limit.</param>
internal sealed record Transfer(string Rival, int Round, long Bytes, double Seconds, double CpuSeconds, bool Cut)
{
    public double MegabytesPerSecond => Bytes / 1e6 / Seconds;
}

/// <summary>The data that every client transfers.</summary>
/// <param name="Files">The files. Seeders look for the torrent's folder under their root.</param>
/// <param name="Hybrid">Path of the hybrid .torrent.</param>
/// <param name="Version1">The corresponding v1 torrent.</param>
/// <param name="Work">A folder for small files.</param>
internal sealed record Payload(BenchFiles Files, string Hybrid, byte[] Version1, string Work);
