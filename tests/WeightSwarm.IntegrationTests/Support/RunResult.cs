using System.Diagnostics;
using System.Text.Json;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>A program's exit code and output. The command line is kept for failure messages.</summary>
internal sealed record RunResult(string Command, int ExitCode, string Output, string Error)
{
    private static readonly TimeSpan _deadline = TimeSpan.FromMinutes(2);

    /// <summary>stdout as JSON.</summary>
    public JsonElement Json => Parse(Output);

    /// <summary>The code of the JSON error on stderr.</summary>
    public string ErrorCode => Parse(Error).GetProperty("error").GetProperty("code").GetString()!;

    /// <summary>The message of the JSON error on stderr.</summary>
    public string ErrorMessage => Parse(Error).GetProperty("error").GetProperty("message").GetString()!;

    /// <summary>Asserts that the exit code is 0.</summary>
    public RunResult Succeeded()
    {
        Assert.True(ExitCode == 0, ToString());
        return this;
    }

    /// <summary>
    /// Asserts the exit code, empty stdout and a JSON error with the given code that contains every fragment.
    /// </summary>
    public RunResult Failed(int exitCode, string code, params string[] fragments)
    {
        Assert.True(exitCode == ExitCode, $"expected exit code {exitCode}: {this}");
        Assert.Empty(Output);
        Assert.True(code == ErrorCode, $"expected error code '{code}': {this}");
        foreach (var fragment in fragments)
            Assert.True(
                ErrorMessage.Contains(fragment, StringComparison.Ordinal), $"'{fragment}' is not in: {ErrorMessage}");
        return this;
    }

    /// <summary>Runs a program to completion. If it times out, kills it and fails the test.</summary>
    /// <param name="program">The program's path or name.</param>
    /// <param name="arguments">The arguments, unquoted.</param>
    /// <param name="folder">The working directory; null for the current one.</param>
    /// <param name="within">The timeout; null for two minutes.</param>
    public static async Task<RunResult> RunAsync(
        string program, IEnumerable<string> arguments, string? folder = null, TimeSpan? within = null)
    {
        var deadline = within ?? _deadline;
        var start = ProgramUnderTest.CreateStartInfo(program, arguments);
        if (folder is not null) start.WorkingDirectory = folder;
        var command = $"{Path.GetFileName(program)} {string.Join(' ', start.ArgumentList)}";
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        using var timeout = new CancellationTokenSource(deadline);
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            Assert.Fail($"'{command}' did not exit within {deadline.TotalSeconds:0} s: {await output} {await error}");
        }
        return new RunResult(command, process.ExitCode, await output, await error);
    }

    /// <inheritdoc/>
    public override string ToString() => $"'{Command}' exited with {ExitCode}\nstdout: {Output}\nstderr: {Error}";

    private JsonElement Parse(string text)
    {
        try
        {
            return JsonElement.Parse(text);
        }
        catch (JsonException e)
        {
            Assert.Fail($"invalid JSON ({e.Message}): {this}");
            throw;
        }
    }
}
