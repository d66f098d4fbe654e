namespace Predastore.Actors.Metadata.Apply;

/// <content>What the role of a site changes in other commands.</content>
internal sealed partial class CommandApplier
{
    // Null if the role allows the command.
    private CommandResult? SiteRefusal() => _command.ChangeSite is null ? null : Refuse(ResultCode.ResultUnsupported);

    // Before the row of a new bucket is stored.
    partial void LinkToSite(BucketRow bucket);

    // After each command that succeeds.
    partial void NoteForSite();

    // What the other site has sent is not due back there.
    private bool Marks(BucketLink link) => !link.Site || _head is not { Site: true };
}
