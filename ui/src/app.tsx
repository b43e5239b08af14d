import { Fragment, type JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { ActionDialog } from "./actions/action-dialog.tsx";
import { SignIn } from "./actions/sign-in.tsx";
import { GRID_ID } from "./objects/grid.tsx";
import { AddonPage } from "./pages/addon.tsx";
import { AddonsPage } from "./pages/addons.tsx";
import { HistoryPage } from "./pages/history.tsx";
import { ObjectPage } from "./pages/object.tsx";
import { ObjectsPage } from "./pages/objects.tsx";
import { OverviewPage } from "./pages/overview.tsx";
import { SriovPage } from "./pages/sriov.tsx";
import { Empty } from "./parts/panel.tsx";
import { Shell } from "./parts/shell.tsx";
import { Toasts } from "./parts/toasts.tsx";
import { hrefOf, type Route } from "./router.ts";
import { useStore } from "./store.ts";

const TITLES: Readonly<Record<Route["page"], string>> = {
  overview: "Overview",
  addons: "Add-ons",
  addon: "Add-on",
  objects: "Objects",
  object: "Object",
  history: "History",
  sriov: "SR-IOV",
  unknown: "Not found",
};

/** The whole dashboard. */
export function App(): JSX.Element {
  const { route, dialog, cluster, controllers, session } = useStore();
  const { params } = route.value;
  // If only the SR-IOV operator runs, its page is the start page.
  const page = route.value.page === "overview" && !controllers.value.includes("addon") ? "sriov" : route.value.page;
  const names = [(page === "addon" && params.get("name")) || TITLES[page], cluster.value?.title, "Keelson"];
  document.title = names.filter((name) => name !== undefined).join(" · ");
  useFocusOnNavigation(page, `${session.value} ${params.get("key") ?? params.get("name")}`);
  const open = dialog.value;
  return (
    <>
      <Shell>
        <Fragment key={session.value}>{pageOf(page)}</Fragment>
      </Shell>
      {open?.kind === "action" && <ActionDialog key={session.value} request={open.request} />}
      {open?.kind === "sign-in" && <SignIn next={open.next} />}
      <Toasts />
    </>
  );
}

function pageOf(page: Route["page"]): JSX.Element {
  switch (page) {
    case "overview":
      return <OverviewPage />;
    case "addons":
      return <AddonsPage />;
    case "addon":
      return <AddonPage />;
    case "objects":
      return <ObjectsPage />;
    case "object":
      return <ObjectPage />;
    case "history":
      return <HistoryPage />;
    case "sriov":
      return <SriovPage />;
    case "unknown":
      return (
        <Empty title="There is no such page">
          <a href={hrefOf("overview")}>Go to the overview</a>
        </Empty>
      );
  }
}

/** Moves the focus after a navigation, as a page load would, so that screen readers announce the new page. */
function useFocusOnNavigation(page: Route["page"], subject: string): void {
  const isFirst = useRef(true);
  useEffect(() => {
    if (isFirst.current) {
      isFirst.current = false;
      return;
    }
    const main = document.getElementById("main");
    // The list of objects takes the focus by itself when the user returns to it.
    if (document.activeElement?.id !== GRID_ID) main?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [page, subject]);
}
