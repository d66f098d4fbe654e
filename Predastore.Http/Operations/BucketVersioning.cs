using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Operations;

/// <summary>GET and PUT bucket?versioning. Once on it can be suspended, and never be off again.</summary>
internal static class BucketVersioning
{
    // The bucket has this empty document once a client has said that MFA delete is off. Terraform expects to read that back.
    private const string MfaDeleteOff = "mfaDeleteOff";

    public static async Task GetAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("VersioningConfiguration");
            if (bucket.Versioning != Versioning.Off)
                xml.Element("Status", bucket.Versioning == Versioning.Enabled ? "Enabled" : "Suspended");
            xml.Element("MfaDelete", bucket.Documents.ContainsKey(MfaDeleteOff) ? "Disabled" : null).Close();
        });
    }

    public static async Task PutAsync(S3Request request)
    {
        BucketRow bucket = await request.BucketAsync();
        XmlNode root = await request.ReadXmlAsync("VersioningConfiguration");
        string[] mfaDelete = [.. root.All("MfaDelete").Concat(root.All("MFADelete")).Select(node => node.Text)];
        if (mfaDelete.Contains("Enabled"))
            throw S3Error.NotImplemented.Because("MFA delete is not implemented.");
        if (mfaDelete.Any(text => text is not ("Disabled" or "")))
            throw S3Error.MalformedXml.Because("MfaDelete must be Enabled or Disabled.");
        var update = new UpdateBucket
        {
            Name = bucket.Name,
            BucketId = bucket.Id,
            Versioning = root.TextOf("Status") switch
            {
                "Enabled" => Versioning.Enabled,
                "Suspended" => Versioning.Suspended,
                null => throw new S3Exception(S3Error.IllegalVersioningConfiguration),
                _ => throw new S3Exception(S3Error.MalformedXml),
            },
        };
        if (mfaDelete.Contains("Disabled") && request.Store.FeatureLevel >= Feature.MfaDeleteOff)
            update.PutDocuments[MfaDeleteOff] = ByteString.Empty;
        CommandResult result = await request.Store.ExecuteAsync(new Command { UpdateBucket = update }, request.Cancel);
        if (result.Code == ResultCode.ResultInvalidState)
            throw S3Error.InvalidBucketState.Because("An Object Lock configuration is present on this bucket, so the versioning state cannot be changed.");
        StoreResults.Require(result.Code, result.Message);
        await request.Empty(StatusCodes.Status200OK);
    }
}
