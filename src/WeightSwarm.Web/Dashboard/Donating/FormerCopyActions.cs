using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Storage;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Donating;

/// <summary>Handles the dialogue that stops donating, and erases the copies of a network that was left.</summary>
internal sealed class FormerCopyActions(
    FormerCopyService formerCopies, DonatedSpaceHandler donations, DonationLedger ledger) : IHttpRouteProvider
{
    private const string ConsentField = "previewed";

    public void Map(WebApplication app)
    {
        app.MapAction("review-erase", async (form, cancellation) =>
            await ReviewAsync(ConfirmationPage.RequireSubjects(form), cancellation) ?? DashboardActionResult.Overview);
        app.MapAction("erase", EraseAsync);
    }

    /// <summary>Asks whether to erase the copies in some donated folders. Returns null if they have none.</summary>
    public async Task<DashboardActionResult?> ReviewAsync(List<string> folders, CancellationToken cancellation) =>
        await ListAsync(folders, cancellation) is [_, ..] copies
            ? DashboardActionResult.Show(Render(folders, copies)) : null;

    private async Task<DashboardActionResult> EraseAsync(FormValues form, CancellationToken cancellation)
    {
        var folders = ConfirmationPage.RequireSubjects(form);
        var copies = await ListAsync(folders, cancellation);
        if (form[ConsentField] != GetDigest(copies))
        {
            var outdated = new CommandException(
                ErrorCode.NotConfirmed, "nothing was erased, because this node's network or its copies have changed");
            return copies.Count == 0 ? throw outdated
                : DashboardActionResult.Show(Render(folders, copies) with { Problem = outdated });
        }

        List<string> notes = [];
        // Erasing one folder's models may end another's donation.
        foreach (var folder in folders.Where(folder => ledger.Find(folder) is not null))
        {
            var left = (await formerCopies.ListAsync(folder, cancellation)).Select(copy => copy.InfoHashV2);
            var request = new DonateRequest { Path = folder, Erase = { left.Intersect(copies.Select(GetId)) } };
            notes.AddRange((await donations.DonateAsync(request, cancellation)).Notes);
        }
        return DashboardActionResult.FromNotes(form, "You have stopped donating", notes);
    }

    private async Task<List<FormerCopy>> ListAsync(List<string> folders, CancellationToken cancellation)
    {
        List<FormerCopy> copies = [];
        foreach (var folder in folders) copies.AddRange(await formerCopies.ListAsync(folder, cancellation));
        return [.. copies.DistinctBy(GetId)];
    }

    private static DashboardPage Render(List<string> folders, List<FormerCopy> copies)
    {
        var last = copies.FindAll(copy => copy.MayBeLast);
        var places = SentenceFormatter.JoinWithAnd([.. copies.SelectMany(copy => copy.Donations).Distinct()]);
        var effects = Html.Of($"""
            <p>This node stores {FormerCopyService.Describe(copies)} of a network that it has left, in
            <bdi>{places}</bdi>. Erasing cannot be undone.</p>
            {(last.Count == 0 ? Html.None : Html.Of($"""
                <p class="loss">It may have the last copy of {Plural.Format(last.Count, "model")}:</p>
                <ul>{Html.Each(last, copy => Html.Of($"<li><bdi>{copy.Model}@{copy.Revision}</bdi></li>"))}</ul>
                """))}
            {(last.Count == copies.Count ? Html.None : Html.Of($"""
                <p>Other nodes had {(last.Count > 0 ? "the rest" : "all of it")} when this node left. It cannot check
                that now.</p>
                """))}
            """);
        return ConfirmationPage.Render(
            "Stop donating, and erase the copies?", effects, "erase", "Erase permanently", Html.Of($"""
                {ConfirmationPage.RenderSubjects(folders)}
                {DashboardActionControls.Hidden(ConsentField, GetDigest(copies))}
                {(last.Count == 0 ? Html.None : Html.Of($"""
                    <label class="choice loss"><input type="checkbox" name="accept-loss" required>
                    I accept that {Plural.Format(last.Count, "model")} may be lost permanently</label>
                    """))}
                """));
    }

    private static string GetId(FormerCopy copy) => copy.InfoHashV2;

    private static string GetDigest(List<FormerCopy> copies) => Hash256.Compute(Encoding.UTF8.GetBytes(
        string.Join('\n', copies.Select(copy => $"{GetId(copy)} {copy.MayBeLast}").Order(StringComparer.Ordinal))))
        .ToString();
}
