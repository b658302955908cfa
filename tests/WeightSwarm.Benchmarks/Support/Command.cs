using System.Diagnostics;
using System.Globalization;

namespace WeightSwarm.Benchmarks;

/// <summary>Runs and times external programs.</summary>
internal static class Command
{
    /// <summary>Returns the program's output. Throws if it fails.</summary>
    public static string GetOutput(string program, params string[] arguments) => Run(program, arguments).Output;

    /// <summary>Returns the program's output, or null if it fails.</summary>
    public static string? TryGetOutput(string program, params string[] arguments) =>
        RunUnchecked(program, arguments) is (0, var output, _) ? output : null;

    /// <summary>Measures a program's run time, including startup.</summary>
    public static Cost Measure(string program, params string[] arguments)
    {
        var error = Run("/bin/bash", ["-c", "TIMEFORMAT='%R %U %S'; time \"$@\" > /dev/null", "time", program,
            .. arguments]).Error;
        var numbers = error.Trim().Split('\n')[^1].Split(' ')
            .Select(number => double.Parse(number, CultureInfo.InvariantCulture)).ToArray();
        return new Cost(numbers[0], numbers[1] + numbers[2]);
    }

    private static (string Output, string Error) Run(string program, string[] arguments)
    {
        var (exitCode, output, error) = RunUnchecked(program, arguments);
        if (exitCode == 0) return (output, error);
        throw new InvalidOperationException($"{program} {string.Join(' ', arguments)} exited with {exitCode}: {error}");
    }

    private static (int ExitCode, string Output, string Error) RunUnchecked(string program, string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var error = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, output, error.Result);
    }
}
