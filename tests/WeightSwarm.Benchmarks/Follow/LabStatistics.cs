using System.Globalization;

namespace WeightSwarm.Benchmarks.Follow;

/// <summary>A repository's size and its number of likes.</summary>
internal sealed record ModelStatistics(long Bytes, uint Likes);

/// <summary>Provides the sizes and likes of a large lab's repositories, without their files.</summary>
internal static class LabStatistics
{
    // Natural logarithms, as among the large labs' permissively licensed models: medians of 8 GB and 21 likes.
    private const double MeanLogBytes = 22.8, MeanLogLikes = 3.1, Deviation = 2, Correlation = 0.3;
    private const double MaxBytes = 2e12;

    /// <summary>Draws log-normal sizes and likes. Larger models tend to have more likes.</summary>
    public static List<ModelStatistics> Generate(int models, int seed)
    {
        var random = new Random(seed);
        return [.. Enumerable.Range(0, models).Select(_ => Draw(random))];
    }

    /// <summary>Reads a file with one line for each repository: its bytes, a space, and its likes.</summary>
    /// <exception cref="BenchUsageException">The file is missing, or a line has another form.</exception>
    public static List<ModelStatistics> Read(string path) => File.Exists(path)
        ? [.. File.ReadLines(path).Select(Parse)] : throw new BenchUsageException($"{path} does not exist");

    private static ModelStatistics Parse(string line)
    {
        if (line.Split(' ') is [var first, var second]
            && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes)
            && uint.TryParse(second, CultureInfo.InvariantCulture, out var likes))
            return new(bytes, likes);
        throw new BenchUsageException($"'{line}' is not a size in bytes and a number of likes");
    }

    private static ModelStatistics Draw(Random random)
    {
        var size = DrawNormal(random);
        var popularity = Correlation * size + Math.Sqrt(1 - Correlation * Correlation) * DrawNormal(random);
        return new(
            (long)Math.Min(MaxBytes, Math.Exp(MeanLogBytes + Deviation * size)),
            (uint)Math.Max(0, Math.Exp(MeanLogLikes + Deviation * popularity) - 1));
    }

    // The Box-Muller transform.
    private static double DrawNormal(Random random) =>
        Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * Math.Cos(2 * Math.PI * random.NextDouble());
}
