using WeightSwarm.Control.Storage;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Control.Storage;

public sealed class UnshareConsentTests
{
    [Theory]
    [InlineData(0u)]
    [InlineData(3u)]
    public void Erasure_NeedsConsent_WhichItsOwnPreviewGives(uint otherCopies)
    {
        var preview = CreateErasure(otherCopies, "org/m@a");

        Assert.Equal(ErrorCode.NotConfirmed, UnshareConsent.FindObjection(preview, null)?.Code);
        Assert.Null(UnshareConsent.FindObjection(preview, UnshareConsent.FromPreview(preview)));
    }

    [Fact]
    public void Handover_ThatBecomesAnErasure_IsRefused()
    {
        var handover = new UnshareReply { InDonation = true };
        var consent = UnshareConsent.FromPreview(handover);

        Assert.Null(UnshareConsent.FindObjection(handover, consent));
        Assert.NotNull(UnshareConsent.FindObjection(CreateErasure(otherCopies: 3), consent));
    }

    [Fact]
    public void Consent_DoesNotCoverLossesThatAppearLater()
    {
        var consent = UnshareConsent.FromPreview(CreateErasure(otherCopies: 2, "org/m@a"));

        Assert.Null(UnshareConsent.FindObjection(CreateErasure(otherCopies: 1), consent));
        Assert.NotNull(UnshareConsent.FindObjection(CreateErasure(otherCopies: 0), consent));
        Assert.NotNull(UnshareConsent.FindObjection(CreateErasure(otherCopies: 2, "org/m@a", "org/m@b"), consent));
        Assert.NotNull(UnshareConsent.FindObjection(new UnshareReply { Deletes = true, InDonation = true }, consent));
    }

    private static UnshareReply CreateErasure(uint otherCopies, params string[] lastCommits) =>
        new() { Deletes = true, InDonation = true, OtherCopies = otherCopies, LastCommits = { lastCommits } };
}
