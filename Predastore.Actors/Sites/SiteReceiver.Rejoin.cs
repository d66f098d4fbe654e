using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Sites;

/// <content>The primary's side of a rejoin: it classifies the writes of the former primary, and keeps the report.</content>
public sealed partial class SiteReceiver
{
    private const int BucketNameCharsMax = 63, RestrictionCharsMax = 2000;

    private async Task RejoinAsync(
        SiteView view, ReplicationKeyRow key, SiteCall call, SiteSecrets secrets, SiteResponse response, CancellationToken cancel)
    {
        if (view.Row is not { Role: SiteRole.SitePrimary, Rejoin: RejoinPhase.RejoinOpen }
            || call.From.Role != SiteRole.SiteFormer)
            throw new SiteException(
                "No rejoin is in progress. Start one with 's3d admin site rejoin' on the primary.");

        if (call.Notes is { } notes)
        {
            await context.ChangeAsync(view, new ChangeSite { Notes = notes }, cancel).ConfigureAwait(false);
        }
        else if (call.Seal is { } seal)
        {
            var stored = new InnerSeal(seal) { Key = call.StoredKey };
            response.Seal = !stored.Key.IsEmpty && await context.CanUnwrapAsync(view, stored, cancel).ConfigureAwait(false)
                ? stored
                : await context.Keys.ImportAsync(seal, key, cancel).ConfigureAwait(false);
        }
        else if (call.Changed is { } changed)
        {
            secrets.Import(changed.Items);
            foreach (Setting[] batch in changed.Items.Chunk(RejoinPass.SettingNotesMax))
                await MergeSettingsAsync(view, batch, changed.Items, cancel).ConfigureAwait(false);
        }
        else if (call.Judge.Bucket is { } formerBucket)
        {
            SitePage found = (await context.ReadAsync(new GetSite { Judge = call.Judge }, cancel).ConfigureAwait(false)).Page;
            response.Verdicts.AddRange(found.Notes);
            response.Bucket = found.Bucket is null ? null : RejoinPass.SummaryOf(found.Bucket);
            if (found.Notes.Any(note => note.Kind == SiteNoteKind.SiteNoteLostAndFound))
                response.LostAndFound =
                    RejoinPass.SummaryOf(await LostAndFoundAsync(view, formerBucket, cancel).ConfigureAwait(false));
        }
    }

    // The former primary forgets a change only after this, so its restrictions are in force before they could be overwritten.
    private async Task MergeSettingsAsync(SiteView view, Setting[] batch, IReadOnlyList<Setting> all, CancellationToken cancel)
    {
        var notes = new TakeNotes();
        foreach (Setting setting in batch)
        {
            SitePage found = (await context.ReadAsync(new GetSite { Compare = { setting } }, cancel).ConfigureAwait(false)).Page;
            if (found.Notes is not [var note])
                continue;
            string done = await context.Restrict(new(found.Compared[0], all, view.Row.SinceMs), cancel).ConfigureAwait(false);
            note.Text += done.Length == 0 ? " Nothing was changed here."
                : done.Length <= RestrictionCharsMax ? $" {done}"
                : $" {done[..(done.LastIndexOf(' ', RestrictionCharsMax) + 1)]}...";
            notes.Items.Add(note);
            notes.Scans.AddRange(found.Scans);
        }

        await context.ChangeAsync(view, new ChangeSite { Notes = notes }, cancel).ConfigureAwait(false);
    }

    // There is one lost-and-found bucket for each bucket and site epoch, so that keys, version IDs and locks can be kept. The
    // administrator's account owns it, because the policy of the original bucket does not apply to it.
    private async Task<BucketRow> LostAndFoundAsync(SiteView view, BucketRow formerBucket, CancellationToken cancel)
    {
        byte[] hash =
            SHA256.HashData(Encoding.UTF8.GetBytes($"{view.Row.Era} {formerBucket.Uid?.Index} {formerBucket.Uid?.Place}"));
        string sanitized = string.Concat(
            formerBucket.Name.Select(one => char.IsAsciiLetterLower(one) || char.IsAsciiDigit(one) ? one : '-'));
        string name = $"lost-found-{sanitized}", suffix = $"-{Convert.ToHexStringLower(hash, 0, 4)}";
        name = name[..Math.Min(name.Length, BucketNameCharsMax - suffix.Length)] + suffix;

        var create = new CreateBucket
        {
            Name = name,
            Owner = context.Administrator,
            Region = view.Result.Cluster.Region,
            ObjectLock = formerBucket.ObjectLock,
        };
        CommandResult created = await context.Store.ExecuteUnlimitedAsync(new Command { CreateBucket = create }, cancel)
            .ConfigureAwait(false);
        if (created.Code is not (ResultCode.ResultOk or ResultCode.ResultBucketOwnedByYou))
            throw new SiteException($"The primary cannot create the bucket {name}: {created.Code} {created.Message}");
        var update = new UpdateBucket { Name = name };
        if (created.Bucket.Versioning == Versioning.Off && formerBucket.Versioning != Versioning.Off)
            update.Versioning = Versioning.Enabled;
        if (created.Bucket.Compression != formerBucket.Compression && context.Store.FeatureLevel >= Feature.Compression)
            update.Compression = formerBucket.Compression;
        if (update is { HasVersioning: false, HasCompression: false })
            return created.Bucket;
        return (await context.RunAsync(new Command { UpdateBucket = update }, cancel).ConfigureAwait(false)).Bucket;
    }
}
