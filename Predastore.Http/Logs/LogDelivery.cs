using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Logs;

/// <summary>
/// Writes log objects. It is no request of a client, so it is in no access log: a bucket that gets its own log does not grow by itself.
/// </summary>
internal sealed class LogDelivery(Gate gate)
{
    /// <summary>Writes a batch as one object of the target bucket's owner.</summary>
    /// <exception cref="S3Exception">There is no such bucket any more, or it does not take the log.</exception>
    public async Task WriteAsync(LogBatch batch, CancellationToken cancel)
    {
        (BucketRow source, LogTarget settings) = batch.Source;
        if (gate.Store.FeatureLevel >= Feature.Sites
            && await gate.Store.QueryAsync(new Query { GetSite = new GetSite() }, cancel) is { Site.Row.Role: > SiteRole.SiteDraining })
            throw S3Error.AccessDenied.Because("This site is a standby, and does not write logs to buckets.");

        BucketRow target = await FindAsync(source, settings, cancel);
        BucketRules targetRules = gate.Rules.Of(target);
        string key = KeyOf(batch);
        if (LogRights.Hindrance(source, Owners.Of(gate.Identities, source.Owner), target, targetRules, settings.Prefix, key) is { } hindrance)
            throw S3Error.AccessDenied.Because(hindrance);
        using OpenSeal? seal = await Seals.ByDefaultAsync(gate.Keyring, targetRules.Encryption, cancel);
        byte[] text = Encoding.Latin1.GetBytes(batch.Lines.ToString());
        var expected = new BodyExpectations(text.Length, null, null, ChecksumAlgorithm.ChecksumCrc64Nvme, null, null);
        await using var body = new VerifiedBody(new MemoryStream(text, writable: false), expected, null);
        await using IStagedObject staged = await OpenSeal.StageAsync(gate.Store, target, body, text.Length, seal, cancel);
        var put = new PutVersion
        {
            Bucket = target.Name,
            BucketId = target.Id,
            Version = new VersionRow
            {
                Key = key,
                Owner = target.Owner,
                Attributes = new Attributes { ContentType = "text/plain", Grants = targetRules.HasNoLists ? null : ReadersOf(settings, target.Owner) },
                Etag = OpenSeal.ETagOf(body, seal),
                Checksum = body.Digest.Checksum,
                InnerSeal = seal?.OfVersion(),
            },
        };
        CommandResult result = await gate.Store.PutAsync(staged, put, cancel);
        StoreResults.Require(result.Code, result.Message);
    }

    private async Task<BucketRow> FindAsync(BucketRow source, LogTarget settings, CancellationToken cancel)
        => LogRights.Require(
            await gate.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = settings.Bucket } }, cancel), source, settings);

    // An account that is gone since must not cost the log.
    private GrantList? ReadersOf(LogTarget settings, string owner)
    {
        try
        {
            return LogRights.GrantsOf(gate.Identities, settings, owner);
        }
        catch (S3Exception)
        {
            return null;
        }
    }

    private string KeyOf(LogBatch batch)
    {
        (BucketRow source, LogTarget settings) = batch.Source;
        DateTime now = gate.Time.GetUtcNow().UtcDateTime;
        if (settings.Keys == LogKeys.ByEventTime)
            now = batch.Day.ToDateTime(TimeOnly.MinValue);
        string days = settings.Keys == LogKeys.Simple ? "" : $"{source.Owner}/{gate.Region}/{source.Name}/{Text(now, "yyyy'/'MM'/'dd")}/";
        return $"{settings.Prefix}{days}{Text(now, "yyyy-MM-dd-HH-mm-ss")}-{RandomNumberGenerator.GetHexString(16)}";
    }

    private static string Text(DateTime time, string format) => time.ToString(format, CultureInfo.InvariantCulture);
}
