using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Decides when the <see cref="RequiredFile"/>s are reread, in the state folder and on donated disks. The .torrents of
/// a terabyte take about 50 MB, so a model's large files are hashed in only one of seven daily passes.
/// </summary>
internal static class MetadataScrubSchedule
{
    /// <summary>Files up to this size are hashed in every pass.</summary>
    public const int SmallBytes = 64 << 10;

    private const int PassesPerWeek = 7;

    // A machine that is restarted every day would otherwise always hash the same models.
    private static readonly int _offset = Random.Shared.Next(PassesPerWeek);

    /// <summary>Returns the number of the current pass, which rises once a day.</summary>
    public static long GetPass(long monotonicMs, TimingProfile timings) =>
        monotonicMs / (timings.TrashMs / PassesPerWeek);

    public static bool HashesAll(Hash256 model, long pass) =>
        (pass + _offset + model.ToArray()[0]) % PassesPerWeek == 0;
}
