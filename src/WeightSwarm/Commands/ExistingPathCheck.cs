using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Commands;

/// <summary>Corrects the error for a missing path, which the sandboxed service cannot tell from a hidden one.</summary>
internal static class ExistingPathCheck
{
    /// <summary>Awaits a call that needs an absolute path to exist. An empty path is not checked.</summary>
    /// <exception cref="CommandException">The daemon was denied access, and the path does not exist.</exception>
    public static async Task<T> RunAsync<T>(string path, HostMachine machine, Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (RpcException e) when (DaemonErrorMapper.From(e).Code is ErrorCode.Unreadable or ErrorCode.NotWritable
            && path.Length > 0 && IsMissing(machine.ResolvePath(path)))
        {
            throw new CommandException(ErrorCode.NoSuchPath, $"'{path}' does not exist; check the path");
        }
    }

    // Path.Exists is also false for a path that this user may not look at.
    private static bool IsMissing(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e is FileNotFoundException or DirectoryNotFoundException;
        }
    }
}
