using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Commands;

/// <summary>Prompts for a new password, because a command-line argument would be visible to all users.</summary>
internal static class PasswordPrompt
{
    private const char EndOfInput = '\x04', EraseLine = '\x15';

    /// <summary>Asks twice on a terminal, without echo; otherwise reads one line from standard input.</summary>
    /// <exception cref="CommandException">There is no input, or the two entries differ.</exception>
    public static async Task<string> ReadNewAsync(CliSession session)
    {
        if (!session.Terminal.InIsTerminal)
            return await Task.Run(session.Terminal.In.ReadLine).WaitAsync(session.Cancellation)
                ?? throw CommandException.Usage(
                    "no password was given on standard input: run the command on a terminal (in a container, with " +
                    "exec -it), or pipe the password into it");
        var password = await AskAsync(session, "New password: ");
        return password == await AskAsync(session, "Repeat it: ") ? password : throw CommandException.Usage(
            "the two passwords differ, so nothing was changed: run the command again");
    }

    private static async Task<string> AskAsync(CliSession session, string prompt)
    {
        await session.Terminal.Error.WriteAsync(prompt);
        try
        {
            // Ctrl-C does not interrupt the read.
            return await Task.Run(ReadWithoutEcho).WaitAsync(session.Cancellation);
        }
        finally
        {
            await session.Terminal.Error.WriteLineAsync();
        }
    }

    private static string ReadWithoutEcho()
    {
        var text = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter, KeyChar: not EndOfInput } key)
        {
            if (key.Key == ConsoleKey.Backspace) text.Length = Math.Max(0, text.Length - 1);
            else if (key.KeyChar == EraseLine) text.Clear();
            else if (!char.IsControl(key.KeyChar)) text.Append(key.KeyChar);
        }
        return text.ToString();
    }
}
