using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Donating;

/// <summary>
/// Donates disk space or takes it back, as <c>donate</c> does. Browsers and remote users may choose only folders from
/// <see cref="DonatableFolderFinder"/>. A local script may name any folder, because a script that can sign in has
/// access to the control socket, and so could run <c>donate</c> itself.
/// </summary>
internal sealed class DonationActions(DonatedSpaceHandler donations, DonatableFolderFinder folders)
{
    public Task<DashboardActionResult> DonateAsync(FormValues form, CancellationToken cancellation) =>
        ByteSize.TryParseUnsigned(form["size"], out var bytes) && bytes > 0
            ? ChangeAsync(form, form.IsFromLocalScript ? form["path"] : form.GetExact("path"), bytes, cancellation)
            : throw CommandException.Usage(
                "bad-size", $"'{form["size"]}' is not a valid size: use a value such as 500 GB or 1.5 TB");

    public Task<DashboardActionResult> TakeBackAsync(FormValues form, CancellationToken cancellation) =>
        ChangeAsync(form, form.GetExact("path"), 0, cancellation);

    private async Task<DashboardActionResult> ChangeAsync(
        FormValues form, string path, ulong bytes, CancellationToken cancellation)
    {
        var isPermitted = form.IsFromLocalScript || path.Length == 0
            || donations.ListDonations().Any(donation => donation.Path == path)
            || (await folders.ListAsync()).Any(folder => folder.Path == path);
        if (!isPermitted)
            throw new CommandException(
                CommandExitCode.Refused, "not-permitted",
                $"'{path}' is not one of the folders that the dashboard may donate: choose a listed one, or run " +
                "`weightswarm donate SIZE FOLDER` on the node");
        var reply = await donations.DonateAsync(new DonateRequest { Bytes = bytes, Path = path }, cancellation);
        // Scripts take the redirect to mean success.
        return reply.Warnings.Count == 0 || form.IsFromLocalScript ? DashboardActionResult.Overview
            : DashboardActionResult.Show(new DashboardPage("Donation changed", Html.Of($"""
                <section class="answer care"><h1>Done, with a warning</h1>
                {Html.Each(reply.Warnings, warning => Html.Of($"""
                    <p class="lead">{ShellCommandMarkup.Inline(SentenceFormatter.Capitalise(warning))}.</p>
                    """))}
                <p><a href="/">Back to the overview</a></p></section>
                """)));
    }
}
