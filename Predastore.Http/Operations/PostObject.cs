using System.Globalization;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Protocol.Forms;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Operations;

/// <summary>
/// POST bucket with a form: a browser uploads a file. The caller is whoever signed the form's policy. Without a policy the form is anonymous. The
/// rest is a <see cref="PutObject"/> whose headers come from the fields.
/// </summary>
internal static class PostObject
{
    private const string Status = "success_action_status";
    private const string Redirect = "success_action_redirect";

    public static async Task RunAsync(S3Request request)
    {
        if (request.Auth.Mode != AuthMode.Anonymous || request.Auth.Payload != PayloadMode.Unsigned)
        {
            throw S3Error.InvalidArgument.With("ArgumentName", "Authorization",
                "A form is signed by its fields 'Policy' and 'X-Amz-Signature', and not by headers or the query. Programs can PUT the object instead.");
        }

        UploadForm form = await UploadForm.OpenAsync(request.Http.Request.ContentType, request.Http.Request.Body, request.Cancel);
        request.Name = request.Name with { Key = KeyOf(form.Fields) };
        FormPolicy? policy = await AuthenticateAsync(request, form.Fields);
        await LeadingSlashes.ApplyAsync(request);
        FormHeaders.Apply(form.Fields, request.Headers);
        await Access.RequireExpectedOwnerAsync(request);
        BucketRow bucket = await request.BucketAsync();
        ServerSideEncryption.Require(request);
        await StoreAsync(request, bucket, form, policy);
        await AnswerAsync(request, form.Fields);
    }

    private static async Task<FormPolicy?> AuthenticateAsync(S3Request request, FormFields fields)
    {
        if (FormSignature.Read(fields) is not { } signature)
            return null;
        request.Auth = await request.Gate.Callers.AuthenticateAsync(signature, request.Cancel);
        var policy = FormPolicy.Parse(signature.Policy);

        // Ignore the bucket that the form names, because the file goes to the bucket of the URL.
        fields.Set(FormFields.Bucket, request.Bucket);
        policy.Require(fields, request.Gate.Time.GetUtcNow().ToUnixTimeMilliseconds());
        return policy;
    }

    private static string KeyOf(FormFields fields)
    {
        if (!fields.TryGet(FormFields.Key, out string? key))
            throw FormSignature.Missing(FormFields.Key);
        if (key.Length == 0)
            throw S3Error.InvalidArgument.With("ArgumentName", FormFields.Key, "User key must have a length greater than 0.");
        ResourceName.CheckKey(key);
        return key;
    }

    private static async Task StoreAsync(S3Request request, BucketRow bucket, UploadForm form, FormPolicy? policy)
    {
        // The length of the request is that of the whole form, so nobody knows the length of the file.
        BodyExpectations expected = PutObject.Expect(request, long.MaxValue) with
        {
            Length = -1,
            LengthMax = Math.Min(PutObject.BytesMax, policy?.BytesMax ?? long.MaxValue),
        };
        PutVersion put = await PutObject.PrepareAsync(request, bucket, expected);
        using OpenSeal? seal = await Seals.NewAsync(request, bucket);
        await using var file = new VerifiedBody(form.File, expected, null);
        await using IStagedObject staged = await OpenSeal.StageAsync(request, bucket, file, request.Http.Request.ContentLength ?? -1, seal);
        await form.EndAsync(request.Cancel);
        if (policy is not null && file.Digest.Length < policy.BytesMin)
        {
            throw new S3Exception(
                S3Error.EntityTooSmall with { Message = "Your proposed upload is smaller than the minimum allowed size" },
                [new("ProposedSize", Text(file.Digest.Length)), new("MinSizeAllowed", Text(policy.BytesMin))]);
        }

        await PutObject.CommitAsync(request, bucket, put, staged, file, seal);
    }

    private static async Task AnswerAsync(S3Request request, FormFields fields)
    {
        string etag = request.Response.Headers.ETag.ToString(), url = ObjectHeaders.Url(request);
        if ((fields[Redirect] ?? fields["redirect"]) is { } target && UrlOf(target, request, etag) is { } next)
        {
            request.Response.Headers.Location = next;
            await request.Empty(StatusCodes.Status303SeeOther);
            return;
        }

        request.Response.Headers.Location = url;
        if (fields[Status] == "201")
        {
            request.Response.StatusCode = StatusCodes.Status201Created;
            await request.WriteAsync(xml => xml.Declaration().Open("PostResponse")
                .Element("Location", url).Element("Bucket", request.Bucket).Element("Key", request.Key).Element("ETag", etag).Close());
            return;
        }

        await request.Empty(fields[Status] == "200" ? StatusCodes.Status200OK : StatusCodes.Status204NoContent);
    }

    // Null if it is not the URL of a page. Then ignore the field, as S3 does.
    private static string? UrlOf(string target, S3Request request, string etag)
    {
        if (!Urls.TryParse(target, out Uri? url) || (url.Scheme != Uri.UriSchemeHttp && url.Scheme != Uri.UriSchemeHttps))
            return null;
        string query = $"bucket={Encode(request.Bucket)}&key={Encode(request.Key)}&etag={Encode(etag)}";
        return new UriBuilder(url) { Host = url.IdnHost, Query = url.Query.Length > 1 ? $"{url.Query}&{query}" : query }.Uri.AbsoluteUri;
    }

    private static string Encode(string text) => PercentCoding.Encode(text, keepSlash: false);

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
