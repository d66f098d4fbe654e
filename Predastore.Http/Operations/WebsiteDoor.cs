using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>
/// Serves buckets as websites, to browsers: they send no signature, so they see what the bucket lets everybody read. Errors are pages.
/// </summary>
/// <param name="open">Makes a request without a signature for an object. Its last argument answers in place of the object, and says if it did.</param>
internal sealed class WebsiteDoor(Func<HttpContext, ResourceName, Func<VersionRow, bool>?, S3Request> open)
{
    // A page for an error is no part of the object that was asked for, nor does its state depend on what the browser has.
    private static readonly string[] Conditions = ["Range", "If-Range", "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since"];

    public async Task HandleAsync(HttpContext http, ResourceName name)
    {
        string[] own = [.. http.Response.Headers.Keys];
        Website? site = null;
        S3Exception error;
        try
        {
            // With the site unknown, nothing is tried with such a method.
            if (!HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method))
                throw new S3Exception(S3Error.MethodNotAllowed);
            S3Request request = open(http, name, null);
            BucketRow bucket = await request.FindBucketAsync(name.Bucket);
            site = request.Gate.Rules.Of(bucket).Website ?? throw S3Error.NoSuchWebsiteConfiguration.With("BucketName", name.Bucket);
            if (site.All is { } all)
                Send(http, all, name.Key, "");
            else if (site.RuleFor(name.Key, 0) is { } rule)
                Send(http, rule.To, name.Key, rule.Prefix);
            else
                await ShowAsync(http, name with { Key = site.PageOf(name.Key) });
            return;
        }
        catch (S3Exception refused) when (!http.Response.HasStarted && refused.Error.Status is >= 400 and < 500 and not StatusCodes.Status412PreconditionFailed)
        {
            error = refused;
        }

        RemoveOthers(http, own);
        if (site is null || !await RecoverAsync(http, name, site, error.Error.Status))
            await WriteAsync(http, error, name);
    }

    // Returns false if a plain page has to do.
    private async Task<bool> RecoverAsync(HttpContext http, ResourceName name, Website site, int status)
    {
        if (site.RuleFor(name.Key, status) is { } rule)
        {
            Send(http, rule.To, name.Key, rule.Prefix);
            return true;
        }

        foreach (string header in Conditions)
            http.Request.Headers.Remove(header);
        // Links on the page of a folder are relative to the folder.
        if (name.Key.Length > 0 && !name.Key.EndsWith('/') && await TryAsync(http, name with { Key = $"{name.Key}/{site.Index}" }, _ =>
        {
            http.Response.StatusCode = StatusCodes.Status302Found;
            http.Response.Headers.Location = "/" + PercentCoding.Encode(name.Key, keepSlash: true) + "/";
            return true;
        }))
            return true;

        if (site.ErrorKey is not { } page)
            return false;
        http.Response.OnStarting(() =>
        {
            // An error page that is a redirect keeps its status, or browsers would not follow it.
            if (http.Response.StatusCode != StatusCodes.Status301MovedPermanently)
                http.Response.StatusCode = status;
            return Task.CompletedTask;
        });
        return await TryAsync(http, name with { Key = page }, version => IsRedirected(http, version));
    }

    private Task ShowAsync(HttpContext http, ResourceName name) => OperationTable.RunAsync(open(http, name, version => IsRedirected(http, version)));

    // False if the object cannot be shown. Nothing of the attempt is left then.
    private async Task<bool> TryAsync(HttpContext http, ResourceName name, Func<VersionRow, bool> instead)
    {
        string[] own = [.. http.Response.Headers.Keys];
        try
        {
            await OperationTable.RunAsync(open(http, name, instead));
            return true;
        }
        catch (S3Exception) when (!http.Response.HasStarted)
        {
            RemoveOthers(http, own);
            return false;
        }
    }

    private static bool IsRedirected(HttpContext http, VersionRow version)
    {
        if (version.Attributes?.WebsiteRedirect is not { Length: > 0 } to)
            return false;
        http.Response.StatusCode = StatusCodes.Status301MovedPermanently;
        http.Response.Headers.Location = to;
        return true;
    }

    private static void RemoveOthers(HttpContext http, string[] own)
    {
        foreach (string header in http.Response.Headers.Keys.Except(own, StringComparer.OrdinalIgnoreCase).ToArray())
            http.Response.Headers.Remove(header);
    }

    private static void Send(HttpContext http, Redirect to, string path, string prefix)
    {
        string host = to.Host ?? http.Request.Host.Value ?? "";
        http.Response.StatusCode = to.Code;
        http.Response.Headers.Location = $"{to.Protocol ?? http.Request.Scheme}://{host}/{to.TargetFor(path, prefix)}";
    }

    private static async Task WriteAsync(HttpContext http, S3Exception error, ResourceName name)
    {
        int status = error.Error.Status;
        string title = $"{status} {Microsoft.AspNetCore.WebUtilities.ReasonPhrases.GetReasonPhrase(status)}";
        var page = new StringBuilder($"<!DOCTYPE html>\n<html lang=\"en\">\n<head><meta charset=\"utf-8\"><title>{title}</title></head>\n<body>\n<h1>{title}</h1>\n<ul>\n");
        foreach ((string label, string text) in ((string, string)[])[("Code", error.Error.Code), ("Message", error.Message), ("Bucket", name.Bucket), ("Key", name.Key),
            ("Request", http.Response.Headers["x-amz-request-id"].ToString())])
            page.Append(System.Globalization.CultureInfo.InvariantCulture, $"<li>{label}: {WebUtility.HtmlEncode(text)}</li>\n");
        byte[] bytes = Encoding.UTF8.GetBytes(page.Append("</ul>\n</body>\n</html>\n").ToString());
        http.Response.StatusCode = status;
        http.Response.ContentType = "text/html; charset=utf-8";
        http.Response.ContentLength = bytes.Length;
        if (!HttpMethods.IsHead(http.Request.Method))
            await http.Response.Body.WriteAsync(bytes, http.RequestAborted);
    }
}
