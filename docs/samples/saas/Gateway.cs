// Stands in for all external services, such as mail, payments and the CRM. It prints each call.
internal sealed class Gateway(Tenant tenant, TextWriter output)
{
    public Task CallAsync(string service, string request) => output.WriteLineAsync($"{tenant.Id} {service} {request}");
}
