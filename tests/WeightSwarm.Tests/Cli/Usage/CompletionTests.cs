using System.Diagnostics;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Cli.Usage;

/// <summary>Runs the completion scripts in the real shells.</summary>
[Trait("takes", "medium")]
public sealed class CompletionTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("weightswarm net", "network")]
    [InlineData("weightswarm --state /tmp netw", "network")]
    [InlineData("weightswarm network cr", "create")]
    [InlineData("weightswarm service ", "install status uninstall")]
    [InlineData("weightswarm --json network create --pace ", "drill real")]
    [InlineData("weightswarm network create --dom", "--domains")]
    [InlineData("weightswarm add --dry", "--dry-run")]
    [InlineData("weightswarm completion ", "bash fish zsh")]
    public async Task Bash_AndFish_CompleteAlike(string line, string expected)
    {
        Assert.Equal(expected, await BashAsync(line));
        Assert.Equal(expected, await FishAsync(line));
    }

    [Theory]
    [InlineData("weightswarm netw", "weightswarm network ")]
    [InlineData("weightswarm network cre", "weightswarm network create ")]
    [InlineData("weightswarm network create --pace dr", "weightswarm network create --pace drill ")]
    [InlineData("weightswarm add --dry", "weightswarm add --dry-run ")]
    public async Task Zsh_CompletesUnambiguousPrefixes(string line, string expected) =>
        Assert.Equal($"<{expected}>", await ZshAsync(line));

    private static async Task<string> BashAsync(string line) => await RunAsync("bash", """
        source "$1"
        read -ra COMP_WORDS <<<"$2"
        [[ $2 != *' ' ]] || COMP_WORDS+=('')
        COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
        _weightswarm 2>/dev/null
        printf '%s\n' "${COMPREPLY[@]}"
        """, line);

    private static async Task<string> FishAsync(string line) => await RunAsync("fish", """
        source $argv[1]
        complete --do-complete $argv[2] | string split --fields 1 \t
        """, line);

    // Types the line into a shell on its own pseudo-terminal, which writes out the line after completing it.
    private static async Task<string> ZshAsync(string line) => await RunAsync("zsh", """
        zmodload zsh/zpty
        zpty shell zsh -f -i
        zpty -w shell "autoload -U compinit; compinit -u -D; source ${(q)1}; PROMPT=
        answer() { print -r -- \"<\$BUFFER>\" >${(q)1}.answer; exit }
        zle -N answer; bindkey '^I' complete-word; bindkey '^X' answer; print rea''dy"
        zpty -r -m shell output '*ready*'
        zpty -w -n shell "$2"$'\t\x18'
        while zpty -t shell; do zpty -r shell output; done
        cat $1.answer
        """, line);

    /// <summary>
    /// Runs a script with the completion file's path and a command line as arguments, and returns its output lines,
    /// sorted and joined by spaces.
    /// </summary>
    private static async Task<string> RunAsync(string shell, string script, string line)
    {
        var folder = Directory.CreateTempSubdirectory("weightswarm-completion-").FullName;
        try
        {
            var path = Path.Combine(folder, "completion");
            await File.WriteAllTextAsync(path, (await CliRun.ExecuteAsync("completion", shell)).Out);
            string[] arguments = shell == "fish" ? ["--no-config", "-c", script] : ["-c", script, shell];
            using var process = Prerequisites.Start(new ProcessStartInfo(shell, [.. arguments, path, line])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                RedirectStandardInput = true,
            });
            process.StandardInput.Close();
            using var timeout = new CancellationTokenSource(_timeout);
            var error = process.StandardError.ReadToEndAsync(timeout.Token);
            var output = await process.StandardOutput.ReadToEndAsync(timeout.Token);
            await process.WaitForExitAsync(timeout.Token);
            Assert.True((await error).Length == 0, $"{shell}: {await error}");
            return string.Join(' ', output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order());
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
