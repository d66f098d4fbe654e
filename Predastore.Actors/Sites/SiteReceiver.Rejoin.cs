using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Sites;

/// <content>The side of the primary in a rejoin: it judges the writes of the former primary, and keeps the account.</content>
public sealed partial class SiteReceiver
{
    private const int BucketNameCharsMax = 63;

    private async Task RejoinAsync(
        SiteView view, ReplicationKeyRow key, SiteCall call, SiteSecrets secrets, SiteResponse answer, CancellationToken cancel)
    {
        if (view.Row is not { Role: SiteRole.SitePrimary, Rejoin: RejoinPhase.RejoinOpen }
            || call.From.Role != SiteRole.SiteFormer)
            throw new SiteException(
                "No rejoin is under way. An administrator begins one with 's3d admin site rejoin' at the primary.");

        if (call.Notes is { } notes)
        {
            await parts.ChangeAsync(view, new ChangeSite { Notes = notes }, cancel).ConfigureAwait(false);
        }
        else if (call.Seal is { } seal)
        {
            answer.Seal = await parts.Keys.ImportAsync(seal, key, cancel).ConfigureAwait(false);
        }
        else if (call.Changed is { } changed)
        {
            secrets.Import(changed.Items);
            foreach (Setting[] some in changed.Items.Chunk(RejoinWork.NotesMax))
            {
                SitePage found = (await parts.ReadAsync(new GetSite { Compare = { some } }, cancel).ConfigureAwait(false)).Page;
                var take = new TakeNotes { Items = { found.Notes }, Scans = { found.Scans } };
                await parts.ChangeAsync(view, new ChangeSite { Notes = take }, cancel).ConfigureAwait(false);
            }
        }
        else if (call.Judge.Bucket is { } theirs)
        {
            SitePage found = (await parts.ReadAsync(new GetSite { Judge = call.Judge }, cancel).ConfigureAwait(false)).Page;
            answer.Verdicts.AddRange(found.Notes);
            answer.Bucket = found.Bucket is null ? null : RejoinWork.Outline(found.Bucket);
            if (found.Notes.Any(note => note.Kind == SiteNoteKind.SiteNoteLostAndFound))
                answer.LostAndFound = RejoinWork.Outline(await LostAndFoundAsync(view, theirs, cancel).ConfigureAwait(false));
        }
    }

    // One for each bucket and era, so that keys, version ids and locks stay. Only the administrator's account owns it, because
    // the policy of the bucket that it stands for does not hold there.
    private async Task<BucketRow> LostAndFoundAsync(SiteView view, BucketRow theirs, CancellationToken cancel)
    {
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{view.Row.Era} {theirs.Uid?.Index} {theirs.Uid?.Place}"));
        string plain = string.Concat(
            theirs.Name.Select(one => char.IsAsciiLetterLower(one) || char.IsAsciiDigit(one) ? one : '-'));
        string name = $"lost-found-{plain}", end = $"-{Convert.ToHexStringLower(hash, 0, 4)}";
        name = name[..Math.Min(name.Length, BucketNameCharsMax - end.Length)] + end;

        var create = new CreateBucket
        {
            Name = name,
            Owner = parts.Administrator,
            Region = view.Result.Cluster.Region,
            ObjectLock = theirs.ObjectLock,
        };
        CommandResult made = await parts.Store.ExecuteAsync(new Command { CreateBucket = create }, cancel).ConfigureAwait(false);
        if (made.Code is not (ResultCode.ResultOk or ResultCode.ResultBucketOwnedByYou))
            throw new SiteException($"The primary cannot make the bucket {name}: {made.Code} {made.Message}");
        if (made.Bucket.Versioning != Versioning.Off || theirs.Versioning == Versioning.Off)
            return made.Bucket;

        var update = new UpdateBucket { Name = name, Versioning = Versioning.Enabled };
        return (await parts.RunAsync(new Command { UpdateBucket = update }, cancel).ConfigureAwait(false)).Bucket;
    }
}
