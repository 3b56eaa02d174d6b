export default {
    baton: {
        input: "./baton-client.yaml",
        output: { target: "baton.ts", client: "fetch", baseUrl: { runtime: "process.env.BATON_URL" } },
    },
};
