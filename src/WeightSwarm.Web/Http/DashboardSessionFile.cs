using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Web.Http;

/// <summary>A session of the remote dashboard. Its fields are not enough to sign in.</summary>
/// <param name="Id">The digest of the session's path and cookie.</param>
/// <param name="PasswordId">The digest of the password's salted hash.</param>
/// <param name="Started">The time of the sign-in.</param>
/// <param name="Origin">The origin of the sign-in form; empty after a link.</param>
internal sealed record DashboardSession(string Id, string PasswordId, Instant Started, string Origin);

/// <summary>Keeps the sessions across restarts, which a container repeats while one of its disks is missing.</summary>
internal static class DashboardSessionFile
{
    private const string Name = "dashboard-sessions.hash";
    private const int MaxBytes = 64 * 1024;

    /// <summary>Reads the sessions, except damaged ones and those that started in the future.</summary>
    public static List<DashboardSession> Read(StateFolder state, Instant now)
    {
        List<DashboardSession> sessions = [];
        foreach (var line in BoundedFileReader.ReadLines(Path.Combine(state.FolderPath, Name), MaxBytes))
        {
            if (line.Split(' ') is not [var id, var passwordId, var origin, var time]) continue;
            if (!long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var unixMs)) continue;
            var ageMs = now.UnixMs - unixMs;
            if (ageMs >= 0) sessions.Add(new(id, passwordId, new Instant(now.MonotonicMs - ageMs, unixMs), origin));
        }
        return sessions;
    }

    /// <summary>Replaces the stored sessions. If that fails, they last only until the daemon stops.</summary>
    public static void Write(StateFolder state, IEnumerable<DashboardSession> sessions)
    {
        var path = Path.Combine(state.FolderPath, Name);
        var text = string.Concat(sessions.Select(one => string.Create(
            CultureInfo.InvariantCulture, $"{one.Id} {one.PasswordId} {one.Origin} {one.Started.UnixMs}\n")));
        try
        {
            // Deleting works on a full disk too, so a session that has ended does not return.
            File.Delete(path);
            AtomicFile.Write(
                path, Encoding.UTF8.GetBytes(text), UnixFileMode.UserRead | UnixFileMode.UserWrite, replace: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The owner must be able to sign in while the disk is full.
        }
    }
}
