using WeightSwarm.Control.Server;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>Applies one action to several selected models.</summary>
internal static class ModelBatch
{
    /// <summary>Tries every model, and combines the failures into one error. Throws that if all fail.</summary>
    public static async Task<(List<T> Done, CommandException? Error)> RunAsync<T>(
        List<string> ids, Func<string, Task<T>> work)
    {
        var (done, errors) = (new List<T>(), new List<CommandException>());
        foreach (var id in ids)
            try
            {
                done.Add(await work(id));
            }
            catch (Exception e) when (ids.Count > 1 && ControlService.ToExpectedError(e) is { } failure)
            {
                errors.Add(failure);
            }
        var error = errors is not [var first, ..] ? null : new CommandException(
            first,
            $"done for {done.Count} of {ids.Count} models; {string.Join("; ", errors.Select(one => one.Message))}");
        return done.Count > 0 ? (done, error) : throw error!;
    }
}
