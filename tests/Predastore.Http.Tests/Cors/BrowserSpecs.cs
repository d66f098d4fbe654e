using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Predastore.Http.Tests.Forms;
using Predastore.Http.Tests.Rights;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Cors;

/// <summary>A page in a real browser, on an origin of its own. Skipped where Chromium is not installed.</summary>
[Trait("Tier", "Full")]
public sealed class BrowserSpecs(PolicyDoor door) : IClassFixture<PolicyDoor>
{
    private const string Page = """
        <!doctype html><meta charset="utf-8"><script type="module">
        const told = {}, calls = await (await fetch('/calls')).json();
        const ask = async (name, url, options) => {
          try { const answer = await fetch(url, options); told[name] = `${answer.status} ${answer.headers.get('etag')}`; } catch (error) { told[name] = error.name; }
        };
        const form = new FormData();
        for (const [name, text] of Object.entries(calls.fields)) form.append(name, text);
        form.append('file', new File(['by form'], 'grün.txt'));
        await ask('put', calls.put, { method: 'PUT', body: 'by url', headers: { 'x-amz-meta-a': '1' } });
        await ask('form', calls.form, { method: 'POST', body: form });
        await ask('refused', calls.refused, { method: 'PUT', body: 'by url' });
        await ask('forbidden', calls.put, { method: 'DELETE' });
        await fetch('/told', { method: 'POST', body: JSON.stringify(told) });
        </script>
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    [SkippableFact]
    public async Task Page_of_another_origin_should_upload_by_url_and_by_form_and_read_the_ETags()
    {
        var told = new TaskCompletionSource<Dictionary<string, string>>(TaskCreationOptions.RunContinuationsAsynchronously);
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using WebApplication site = builder.Build();
        site.MapGet("/", () => Results.Content(Page, "text/html"));
        site.MapGet("/calls", () => Results.Text(Calls(), "application/json"));
        site.MapPost("/told", async (HttpRequest request) => told.SetResult((await JsonSerializer.DeserializeAsync<Dictionary<string, string>>(request.Body))!));
        await site.StartAsync();
        string origin = site.Urls.Single();
        await door.DoneAsync("PUT", query: "cors", body: $"""
            <CORSConfiguration><CORSRule><AllowedMethod>PUT</AllowedMethod><AllowedMethod>POST</AllowedMethod><AllowedOrigin>{origin}</AllowedOrigin>
            <AllowedHeader>x-amz-meta-*</AllowedHeader><ExposeHeader>ETag</ExposeHeader></CORSRule></CORSConfiguration>
            """);

        await using var browser = new Browser(origin);
        Assert.Equal(
            new Dictionary<string, string>
            {
                ["put"] = $"200 {ETag("by url")}",
                ["form"] = $"204 {ETag("by form")}",
                ["refused"] = "403 null",
                ["forbidden"] = "TypeError",
            },
            await told.Task.WaitAsync(Limit));
        Assert.Equal("by form", (await door.DoneAsync("GET", "up/gr%C3%BCn.txt")).Body);
    }

    private static string ETag(string text) => $"\"{Convert.ToHexStringLower(System.Security.Cryptography.MD5.HashData(System.Text.Encoding.UTF8.GetBytes(text)))}\"";

    private string Calls()
    {
        string host = door.Door.Plain.ToString();
        S3Call put = door.Call(WireDoor.Main, "PUT", "put", headers: ("x-amz-meta-a", "1")) with { Proof = Proof.Query, Host = host };
        S3Call refused = door.Call(WireDoor.Other, "PUT", "refused") with { Proof = Proof.Query, Host = host };
        FormCall form = new FormCall(door.Door, PolicyDoor.Bucket, [("key", "up/${filename}")]).Sign(WireDoor.Main, """{"bucket": "guarded"}""", """["starts-with", "$key", "up/"]""");
        return JsonSerializer.Serialize(new
        {
            put = Url(put),
            refused = Url(refused),
            form = $"http://{host}/{PolicyDoor.Bucket}",
            fields = form.Fields.ToDictionary(field => field.Name, field => field.Text),
        });

        string Url(S3Call call) => $"http://{host}{call.Head.Split(' ')[1]}";
    }
}
