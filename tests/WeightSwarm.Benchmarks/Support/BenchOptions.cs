using System.Globalization;

namespace WeightSwarm.Benchmarks;

/// <summary>An invalid command line. The message names the argument and what is expected.</summary>
internal sealed class BenchUsageException(string message) : Exception(message);

/// <summary>Options of the form <c>--name value</c>.</summary>
internal sealed class BenchOptions
{
    private readonly SortedDictionary<string, string> _values = new(StringComparer.Ordinal);

    public BenchOptions(string[] arguments, params string[] known)
    {
        for (var i = 0; i < arguments.Length; i += 2)
        {
            var name = arguments[i].StartsWith("--", StringComparison.Ordinal) ? arguments[i][2..] : "";
            if (!known.Contains(name) || i + 1 == arguments.Length)
                throw new BenchUsageException(
                    $"'{arguments[i]}' is an unknown option or has no value; options: --{string.Join(", --", known)}");
            _values[name] = arguments[i + 1];
        }
    }

    public string GetText(string name, string defaultValue) => _values.GetValueOrDefault(name, defaultValue);

    public int GetNumber(string name, int defaultValue)
    {
        if (!_values.TryGetValue(name, out var text)) return defaultValue;
        return int.TryParse(text, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new BenchUsageException($"--{name} takes a whole number, not '{text}'");
    }

    public double GetDecimal(string name, double defaultValue)
    {
        if (!_values.TryGetValue(name, out var text)) return defaultValue;
        return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && double.IsFinite(number)
            ? number
            : throw new BenchUsageException($"--{name} takes a number like 2 or 0.5, not '{text}'");
    }

    /// <summary>Returns a size in bytes. K, M and G are powers of 1024.</summary>
    public long GetBytes(string name, long defaultValue)
    {
        if (!_values.TryGetValue(name, out var text)) return defaultValue;
        var shift = "KMG".IndexOf(char.ToUpperInvariant(text.LastOrDefault('?')), StringComparison.Ordinal);
        return long.TryParse(shift < 0 ? text : text[..^1], CultureInfo.InvariantCulture, out var number)
            ? number << (10 * (shift + 1))
            : throw new BenchUsageException($"--{name} takes a size like 512M or 2G, not '{text}'");
    }
}
